#include "tests/simulation/change_checker.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <set>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "storage/keyspace/effect.h"

namespace kvorum::simulation {

namespace change_fields {
namespace {

using storage::EffectKind;

enum Field : uint8_t { kPosition, kTime, kDatabase, kKey, kEvent, kCommand, kFields };

using Place = std::pair<size_t, std::string>;  // database and key

// What clients can see of a record.
struct Visible {
  std::set<Place> keys;
  bool whole_databases = false;
  // Has to be shown even if it leaves all values as they were.
  bool must_be_shown = false;
  std::multiset<std::pair<Place, std::string>> removals;  // with "expired" or "evicted"
};

Visible visible_in(std::string_view payload) {
  Visible visible;
  for (storage::Effect effect; !payload.empty();) {
    CHECK(storage::decode_effect(payload, effect));
    const EffectKind kind = effect.kind;
    const bool of_clients =
        storage::is_of_clients(effect.database) || effect.database == storage::kAllDatabases;
    if (!of_clients || kind == EffectKind::kMerge || kind == EffectKind::kForgetTombstones)
      continue;
    if (kind == EffectKind::kFlush || kind == EffectKind::kSwapDatabases) {
      visible.whole_databases = visible.must_be_shown = true;
      continue;
    }
    const Place place(effect.database, effect.key);
    visible.keys.insert(place);
    if (kind == EffectKind::kRename) visible.keys.emplace(effect.database, effect.other_key);
    if (kind == EffectKind::kMove) visible.keys.emplace(effect.other_database, effect.key);
    if (kind == EffectKind::kCopy) visible.keys.emplace(effect.other_database, effect.other_key);
    visible.must_be_shown |=
        kind == EffectKind::kSet || kind == EffectKind::kDelete || kind == EffectKind::kSetExpiry;
    if (effect.expired) visible.removals.emplace(place, "expired");
    if (effect.evicted) visible.removals.emplace(place, "evicted");
  }
  return visible;
}

bool is_null(const resp::Reply& reply) { return reply.type == resp::Reply::Type::kNull; }

Place place_of(const resp::Reply& change) {
  const resp::Reply& database = change.elements[kDatabase];
  return {is_null(database) ? SIZE_MAX : static_cast<size_t>(database.integer),
          change.elements[kKey].text};
}

}  // namespace
}  // namespace change_fields

std::optional<StreamPosition> StreamPosition::parse(std::string_view text) {
  const std::vector<std::string_view> parts = base::split(text, "-");
  if (parts.size() != 5 || parts[0] != "c1") return std::nullopt;
  std::array<uint64_t, 3> numbers = {};
  for (size_t i = 0; i < numbers.size(); ++i) {
    const std::string_view part = parts[i + 2];
    const char* const end = part.data() + part.size();
    if (std::from_chars(part.data(), end, numbers[i], 16).ptr != end) return std::nullopt;
  }
  return StreamPosition{numbers[0], numbers[1], numbers[2]};
}

bool ChangeChecker::is_well_formed(const resp::Reply& reply) {
  return reply.elements.size() == 2 && reply.elements[1].type == resp::Reply::Type::kArray &&
         std::ranges::all_of(reply.elements[1].elements, [](const resp::Reply& change) {
           return change.elements.size() == change_fields::kFields;
         });
}

std::string ChangeChecker::check_committed(const std::string& position) const {
  const std::optional<StreamPosition> at = StreamPosition::parse(position);
  if (!at.has_value()) return base::concat("\"", position, "\" is no position in the log");
  if (at->lsn > logs_.committed()) return base::concat("lsn ", at->lsn, " is not committed");
  // Term 0: where a log begins, before any of its records has been read.
  if (at->term == 0 && at->lsn == lsn_) return {};
  if (at->lsn == 0 || at->term != logs_.committed_term(at->lsn).value() ||
      at->stamp != logs_.model().stamp(at->lsn).hlc.value()) {
    return base::concat(position, " is not the record that was committed at lsn ", at->lsn);
  }
  return {};
}

void ChangeChecker::replay_until(uint64_t lsn) {
  if (lsn < lsn_) {
    expected_ = {};
    lsn_ = 0;
  }
  while (lsn_ < lsn) {
    std::string_view payload = logs_.model().payload(++lsn_);
    for (storage::Effect effect; !payload.empty();) {
      CHECK(storage::decode_effect(payload, effect));
      storage::apply_to_model(effect, {}, expected_);
    }
  }
}

std::string ChangeChecker::apply(const resp::Reply& change) {
  using namespace change_fields;
  const auto [database, key] = place_of(change);
  ChangeModel::Command command;
  for (const resp::Reply& word : change.elements[kCommand].elements) command.push_back(word.text);
  if (command.empty()) return base::concat("a change of the key ", key, " has no command");
  return built_.apply(database, key, command);
}

std::string ChangeChecker::take_next_record(std::span<const resp::Reply> changes) {
  using namespace change_fields;
  replay_until(lsn_ + 1);
  const Visible visible = visible_in(logs_.model().payload(lsn_));
  if (changes.empty() && visible.must_be_shown) return "it is left out";
  decltype(visible.removals) removals;
  for (const resp::Reply& change : changes) {
    const Place place = place_of(change);
    if (is_null(change.elements[kKey]) ? !visible.whole_databases : !visible.keys.contains(place)) {
      return base::concat("it does not change the key ", place.second);
    }
    const std::string& event = change.elements[kEvent].text;
    if (event == "expired" || event == "evicted") removals.emplace(place, event);
    if (std::string error = apply(change); !error.empty()) return error;
  }
  if (removals != visible.removals) return "its expiries or evictions are not shown as such";
  if (visible.whole_databases) return compare_all();
  for (const auto& [database, key] : visible.keys) {
    if (built_.agrees_on(expected_, database, key)) continue;
    return base::concat("its ", changes.size(), " changes build another value of the key ", key,
                        " of database ", database);
  }
  return {};
}

std::string ChangeChecker::take_log(const resp::Reply& reply) {
  std::span<const resp::Reply> rest = reply.elements[1].elements;
  const auto position_of = [](const resp::Reply& change) -> const std::string& {
    return change.elements[change_fields::kPosition].text;
  };
  // Each round goes to the next record that is shown; the last one to where the reply ends.
  for (bool at_end = false; !at_end;) {
    at_end = rest.empty();
    const std::string& position = at_end ? reply.elements[0].text : position_of(rest.front());
    if (std::string error = check_committed(position); !error.empty()) return error;
    const uint64_t lsn = StreamPosition::parse(position).value_or(StreamPosition()).lsn;
    if (lsn < lsn_ + (at_end ? 0 : 1)) return base::concat("lsn ", lsn, " comes after lsn ", lsn_);
    size_t count = 0;
    while (count < rest.size() && position_of(rest[count]) == position) ++count;
    while (lsn_ < lsn) {
      const std::string error = take_next_record(rest.first(lsn_ + 1 == lsn ? count : 0));
      if (!error.empty()) return base::concat("the record at lsn ", lsn_, ": ", error);
    }
    rest = rest.subspan(count);
  }
  return {};
}

std::string ChangeChecker::take_oldest(const resp::Reply& reply, uint64_t oldest_lsn) {
  const std::vector<resp::Reply>& changes = reply.elements[1].elements;
  const resp::Reply& first =
      changes.empty() ? reply.elements[0] : changes[0].elements[change_fields::kPosition];
  const uint64_t lsn = StreamPosition::parse(first.text).value_or(StreamPosition()).lsn;
  const uint64_t before = changes.empty() || lsn == 0 ? lsn : lsn - 1;
  replay_until(std::min({before, oldest_lsn - 1, logs_.committed()}));
  built_.copy_all(expected_);
  return take_log(reply);
}

std::string ChangeChecker::take_snapshot(const resp::Reply& reply) {
  for (const resp::Reply& change : reply.elements[1].elements) {
    if (!change_fields::is_null(change.elements[change_fields::kPosition])) {
      return "a change of a snapshot has a position";
    }
    if (std::string error = apply(change); !error.empty()) return "in a snapshot: " + error;
  }
  const std::optional<StreamPosition> cut = StreamPosition::parse(reply.elements[0].text);
  if (!cut.has_value()) return {};
  replay_until(std::min(cut->lsn, logs_.committed()));
  std::string error = check_committed(reply.elements[0].text);
  if (error.empty()) error = compare_all();
  return error.empty() ? error : "at the end of a snapshot: " + error;
}

std::string ChangeChecker::compare_all() const {
  const std::string key = built_.difference(expected_);
  return key.empty() ? key : base::concat(key, " is not what the log up to lsn ", lsn_, " says");
}

}  // namespace kvorum::simulation
