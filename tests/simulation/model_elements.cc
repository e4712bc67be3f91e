// Hashes, sets, lists and sorted sets, and what is made of them: queues and places.
#include <algorithm>
#include <cmath>
#include <optional>
#include <span>

#include "base/text.h"
#include "tests/simulation/command_model.h"
#include "tests/support/collection_model.h"

namespace kvorum::simulation {

using storage::ModelCollection;
using storage::ModelElement;
using storage::ValueType;

namespace {

// One execution of a command.
struct Call {
  Call(const Execution& execution, ValueType of_type)
      : run(execution),
        type(of_type),
        arguments(run.words.subspan(2)),
        elements(storage::parse_rows(type, run.before[0])) {}

  const Execution& run;
  const ValueType type;
  const std::span<const std::string> arguments;  // behind the key
  ModelCollection elements;
  std::optional<ModelCollection> other_elements;  // if the command has used them

  ModelCollection& other() {
    return other_elements.emplace(storage::parse_rows(type, run.before[1]));
  }
  ModelCollection::iterator find(const std::string& name) {
    return std::find_if(elements.begin(), elements.end(),
                        [&](const ModelElement& each) { return each.name == name; });
  }
  // The element with this name, made if there is none; counts it in `added` then.
  ModelElement& at(const std::string& name, size_t& added) {
    const auto found = find(name);
    if (found != elements.end()) return *found;
    ++added;
    return elements.emplace_back(ModelElement{name});
  }
};

std::string print_score(double score) { return std::to_string(std::lround(score)); }

std::string print(const ModelElement& element, ValueType type) {
  if (type == ValueType::kHash) return base::concat(element.name, " ", element.value);
  if (type == ValueType::kSortedSet) return element.name + " " + print_score(element.score);
  return element.name;
}

std::string everything(Call& call) {
  std::string text;
  for (const ModelElement& each : call.elements) append_word(text, print(each, call.type));
  return text;
}

// --- Of all types.

std::string count(Call& call) { return std::to_string(call.elements.size()); }

std::string remove_names(Call& call) {
  size_t removed = 0;
  for (const std::string& name : call.arguments) {
    const auto found = call.find(name);
    if (found == call.elements.end()) continue;
    call.elements.erase(found);
    ++removed;
  }
  return std::to_string(removed);
}

std::string take(ModelCollection& elements, size_t index, ValueType type) {
  if (elements.empty()) return type == ValueType::kSortedSet ? "" : kNil;
  std::string answer = print(elements[index], type);
  elements.erase(elements.begin() + static_cast<ptrdiff_t>(index));
  return answer;
}

std::string take_first(Call& call) { return take(call.elements, 0, call.type); }
std::string take_last(Call& call) {
  return take(call.elements, call.elements.size() - 1, call.type);
}

// A command that waits names one key or both, and answers which one it has taken from.
std::string take_first_of_any(Call& call) {
  if (!call.elements.empty()) return base::concat(call.run.words[1], " ", take_first(call));
  if (call.arguments.size() == 1 || call.run.before[1].empty()) return kNil;
  return base::concat(call.run.words[2], " ", take(call.other(), 0, call.type));
}

std::string is_member(Call& call) {
  return call.find(call.arguments[0]) == call.elements.end() ? "0" : "1";
}

std::string not_in_other(Call& call) {
  for (const ModelElement& other : call.other())
    std::erase_if(call.elements, [&](const ModelElement& each) { return each.name == other.name; });
  return everything(call);
}

// --- Hashes.

std::string set_fields(Call& call) {
  size_t added = 0;
  for (size_t i = 0; i < call.arguments.size(); i += 2) {
    call.at(call.arguments[i], added).value = call.arguments[i + 1];
  }
  return std::to_string(added);
}

std::string add_to_field(Call& call) {
  size_t added = 0;
  std::string& value = call.at(call.arguments[0], added).value;
  value = std::to_string(base::parse_integer<int64_t>(value).value_or(0) +
                         *base::parse_integer<int64_t>(call.arguments[1]));
  return value;
}

std::string value_of(Call& call) {
  const auto found = call.find(call.arguments[0]);
  return found == call.elements.end() ? kNil : found->value;
}

// --- Sets.

std::string add_members(Call& call) {
  size_t added = 0;
  for (const std::string& name : call.arguments) call.at(name, added);
  return std::to_string(added);
}

// What SPOP leaves says which member it has chosen.
std::string take_any(Call& call) {
  const ModelCollection left = storage::parse_rows(call.type, call.run.after[0]);
  if (left.size() >= call.elements.size()) return take_first(call);
  size_t taken = 0;
  while (taken < left.size() && left[taken].name == call.elements[taken].name) ++taken;
  return take(call.elements, taken, call.type);
}

// --- Lists.

std::string push_left(Call& call) {
  for (const std::string& name : call.arguments)
    call.elements.insert(call.elements.begin(), {name});
  return count(call);
}

std::string push_right(Call& call) {
  for (const std::string& name : call.arguments) call.elements.push_back({name});
  return count(call);
}

std::string move_element(Call& call) {
  if (call.elements.empty()) return kNil;
  std::string element = call.arguments[1] == "LEFT" ? take_first(call) : take_last(call);
  ModelCollection& other = call.other();
  other.insert(call.arguments[2] == "LEFT" ? other.begin() : other.end(), {element});
  return element;
}

std::string trim(Call& call) {
  const auto size = static_cast<int64_t>(call.elements.size());
  const int64_t first = *base::parse_integer<int64_t>(call.arguments[0]);
  int64_t last = *base::parse_integer<int64_t>(call.arguments[1]);
  last = std::min(last < 0 ? last + size : last, size - 1);
  if (first > last) {
    call.elements.clear();
  } else {
    call.elements.erase(call.elements.begin() + last + 1, call.elements.end());
    call.elements.erase(call.elements.begin(), call.elements.begin() + first);
  }
  return "OK";
}

std::string at_index(Call& call) {
  const auto size = static_cast<int64_t>(call.elements.size());
  int64_t index = *base::parse_integer<int64_t>(call.arguments[0]);
  if (index < 0) index += size;
  return index < 0 || index >= size ? kNil : call.elements[static_cast<size_t>(index)].name;
}

// --- Sorted sets.

std::string set_scores(Call& call) {
  size_t added = 0;
  for (size_t i = 0; i < call.arguments.size(); i += 2) {
    call.at(call.arguments[i + 1], added).score = *base::parse_integer<int>(call.arguments[i]);
  }
  return std::to_string(added);
}

std::string add_to_score(Call& call) {
  size_t added = 0;
  double& score = call.at(call.arguments[1], added).score;
  score += *base::parse_integer<int>(call.arguments[0]);
  return print_score(score);
}

std::string score_of(Call& call) {
  const auto found = call.find(call.arguments[0]);
  return found == call.elements.end() ? kNil : print_score(found->score);
}

std::string rank_of(Call& call) {
  const auto found = call.find(call.arguments[0]);
  return found == call.elements.end() ? kNil : std::to_string(found - call.elements.begin());
}

std::string rank_and_score(Call& call) {
  const std::string rank = rank_of(call);
  return rank == kNil ? rank : rank + " " + score_of(call);
}

// The key gets the members of both. The score of each is in how many it was.
std::string count_memberships(Call& call) {
  size_t added = 0;
  for (ModelElement& each : call.elements) each.score = 1;
  for (const ModelElement& each : call.other()) call.at(each.name, added).score += 1;
  return count(call);
}

// --- Places.

const ModelPlace& place_at(std::string_view longitude) {
  return *std::find_if(std::begin(kModelPlaces), std::end(kModelPlaces),
                       [&](const ModelPlace& place) { return place.longitude == longitude; });
}

std::string put_at_place(Call& call) {
  size_t added = 0;
  call.at(call.arguments[2], added).score = place_at(call.arguments[0]).score;
  return std::to_string(added);
}

std::string members_nearby(Call& call) {
  const int region = call.arguments[0] == "BYPOLYGON" ? 0 : place_at(call.arguments[1]).region;
  std::sort(call.elements.begin(), call.elements.end(),
            [](const ModelElement& a, const ModelElement& b) { return a.name < b.name; });
  std::string text;
  for (const ModelElement& each : call.elements) {
    for (const ModelPlace& place : kModelPlaces) {
      if (place.score == each.score && place.region == region) append_word(text, each.name);
    }
  }
  return text;
}

// --- The commands.

// Whether both keys hold afterwards what the command has made of them.
bool matches_record(Call& call) {
  const Execution& run = call.run;
  const bool other_matches =
      call.other_elements.has_value()
          ? storage::print_rows(call.type, std::move(*call.other_elements)) == run.after[1]
          : run.before[1] == run.after[1];
  return other_matches && storage::print_rows(call.type, std::move(call.elements)) == run.after[0];
}

template <ValueType kType, std::string kExecute(Call&)>
constexpr CommandModel reading(std::string_view pattern, int weight) {
  return {pattern, weight, Access::kReads, [](const Execution& run) {
            Call call(run, kType);
            return run.answered(kExecute(call));
          }};
}

template <ValueType kType, std::string kExecute(Call&)>
constexpr CommandModel writing(std::string_view pattern, int weight) {
  return {pattern, weight, Access::kWrites, [](const Execution& run) {
            Call call(run, kType);
            return run.answered(kExecute(call)) && matches_record(call);
          }};
}

constexpr auto kHash = ValueType::kHash, kSet = ValueType::kSet, kList = ValueType::kList,
               kSortedSet = ValueType::kSortedSet;

constexpr CommandModel kHashCommands[] = {
    writing<kHash, set_fields>("HSET key values...", 8),
    writing<kHash, add_to_field>("HINCRBY key counter number", 4),
    writing<kHash, remove_names>("HDEL key names...", 6),
    reading<kHash, value_of>("HGET key name", 4),
    reading<kHash, everything>("HGETALL key", 4),
    reading<kHash, count>("HLEN key", 1),
};

constexpr CommandModel kSetCommands[] = {
    writing<kSet, add_members>("SADD key names...", 8),
    writing<kSet, remove_names>("SREM key names...", 3),
    writing<kSet, take_any>("SPOP key", 8),
    reading<kSet, is_member>("SISMEMBER key name", 3),
    reading<kSet, everything>("SMEMBERS key", 4),
    reading<kSet, count>("SCARD key", 1),
    reading<kSet, not_in_other>("SDIFF key other", 1),
};

constexpr CommandModel kListCommands[] = {
    writing<kList, push_left>("LPUSH key texts...", 3),
    writing<kList, push_right>("RPUSH key texts...", 3),
    writing<kList, take_first>("LPOP key", 3),
    writing<kList, take_last>("RPOP key", 3),
    writing<kList, move_element>("LMOVE key other end end", 4),
    writing<kList, take_first_of_any>("BLPOP key seconds", 2),
    writing<kList, trim>("LTRIM key first last", 1),
    reading<kList, at_index>("LINDEX key number", 3),
    reading<kList, everything>("LRANGE key 0 -1", 4),
    reading<kList, count>("LLEN key", 1),
    reading<kList, everything>("SORT_RO key BY NOSORT", 1),
};

constexpr CommandModel kSortedSetCommands[] = {
    writing<kSortedSet, set_scores>("ZADD key scores...", 8),
    writing<kSortedSet, add_to_score>("ZINCRBY key number name", 4),
    writing<kSortedSet, remove_names>("ZREM key names...", 3),
    writing<kSortedSet, take_first>("ZPOPMIN key", 8),
    writing<kSortedSet, count_memberships>("ZUNIONSTORE key 2 key other AGGREGATE COUNT", 1),
    reading<kSortedSet, rank_and_score>("ZRANK key name WITHSCORE", 1),
    reading<kSortedSet, score_of>("ZSCORE key name", 2),
    reading<kSortedSet, rank_of>("ZRANK key name", 2),
    reading<kSortedSet, everything>("ZRANGE key 0 -1 WITHSCORES", 4),
    reading<kSortedSet, count>("ZCARD key", 1),
};

// More is taken from queues than is added, so that clients really wait.
constexpr CommandModel kQueueCommands[] = {
    writing<kList, push_right>("RPUSH key text", 3),
    writing<kList, push_right>("RPUSH key text text", 2),
    writing<kList, take_first>("LPOP key", 3),
    writing<kList, take_first_of_any>("BLPOP key seconds", 3),
    writing<kList, take_first_of_any>("BLPOP key other seconds", 3),
    writing<kList, move_element>("BLMOVE key other end end seconds", 3),
    reading<kList, everything>("LRANGE key 0 -1", 4),
};

constexpr CommandModel kPriorityQueueCommands[] = {
    writing<kSortedSet, set_scores>("ZADD key number text", 3),
    writing<kSortedSet, set_scores>("ZADD key number name number name", 2),
    writing<kSortedSet, take_first>("ZPOPMIN key", 3),
    writing<kSortedSet, take_first_of_any>("BZPOPMIN key seconds", 3),
    writing<kSortedSet, take_first_of_any>("BZPOPMIN key other seconds", 3),
    reading<kSortedSet, count>("ZCARD key", 4),
};

constexpr CommandModel kGeoCommands[] = {
    writing<kSortedSet, put_at_place>("GEOADD key place name", 6),
    writing<kSortedSet, remove_names>("ZREM key name", 2),
    reading<kSortedSet, members_nearby>("GEOSEARCH key FROMLONLAT place BYRADIUS 1200 KM", 4),
    reading<kSortedSet, members_nearby>("GEOSEARCH key BYPOLYGON 3 triangle", 1),
};

}  // namespace

const KindModel kHashModel = {"hash", kHashCommands};
const KindModel kSetModel = {"set", kSetCommands};
const KindModel kListModel = {"list", kListCommands};
const KindModel kSortedSetModel = {"zset", kSortedSetCommands};
const KindModel kQueueModel = {"queue", kQueueCommands};
const KindModel kPriorityQueueModel = {"zqueue", kPriorityQueueCommands};
const KindModel kGeoModel = {"geo", kGeoCommands};

}  // namespace kvorum::simulation
