#include "tests/simulation/collection_commands.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "tests/simulation/plain_stream.h"

namespace kvorum::simulation {

using resp::Reply;

namespace {

bool counts_key(const Execution& execution) {
  return execution.answered(execution.before[0].empty() ? "0" : "1");
}

constexpr CommandModel kDeleteModel = {
    "DEL key", 0, Access::kWrites, [](const Execution& execution) {
      return counts_key(execution) && execution.after[0].empty() &&
             execution.before[1] == execution.after[1];
    }};

// A hash whose last field is due may be left out only after a record has deleted it.
bool lists_key(const Execution& run) {
  const bool scans = run.words[0] == "SCAN";
  std::string answer = scans ? "0" : "";
  const std::string& key = run.words[scans ? 3 : 1];
  const bool may_hide = run.cannot_log && key.find(kExpiringHashModel.name) != std::string::npos;
  if (may_hide && run.answered(answer)) return true;
  if (!run.before[0].empty()) append_word(answer, key);
  return run.answered(answer);
}

constexpr CommandModel kListingModels[] = {
    {"KEYS key", 0, Access::kReads, lists_key},
    {"SCAN 0 MATCH key COUNT 1000000", 0, Access::kReads, lists_key},
};

// For the kinds of keys in which nothing expires.
constexpr CommandModel kPresenceModels[] = {
    {"EXISTS key", 0, Access::kReads, counts_key},
    {"TOUCH key", 0, Access::kReads, counts_key},
    {"EVAL_RO exists-script 1 key", 0, Access::kReads, counts_key},
    {"PTTL key", 0, Access::kReads,
     [](const Execution& run) { return run.answered(run.before[0].empty() ? "-2" : "-1"); }},
};

const CommandModel& draw_model(Random& random, const KindModel& kind) {
  if (random.one_in(60)) return kDeleteModel;
  if (random.one_in(20)) return kListingModels[random.below(std::size(kListingModels))];
  if (random.one_in(15) && &kind != &kExpiringHashModel)
    return kPresenceModels[random.below(std::size(kPresenceModels))];
  int total = 0;
  for (const CommandModel& model : kind.commands) total += model.weight;
  int64_t left = random.between(0, total - 1);
  for (const CommandModel& model : kind.commands) {
    if ((left -= model.weight) < 0) return model;
  }
  return kDeleteModel;
}

// Turns the words of a pattern into those of a command.
class PatternDraw {
 public:
  PatternDraw(Random& random, const DrawFacts& facts, CollectionCommand& command)
      : random_(random), facts_(facts), command_(command) {
    constexpr uint64_t kMany[] = {40, 100, kNames + kCounters};
    several_ = random_.one_in(12) ? random_.pick(kMany) : 1 + random_.below(3);
  }

  void word(std::string_view word) {
    if (word.front() < 'a' || word.front() > 'z') return add(word);
    if (word == "key") return add(command_.keys[0]);
    if (word == "other") return add(command_.keys[1]);
    if (word == "name") return name();
    if (word == "counter") return add(name_of(kNames + random_.below(kCounters)));
    if (word == "text") return text(0);
    if (word == "several") return add(std::to_string(several_));
    if (word.ends_with("...")) return list(word);
    if (word == "end") return add(random_.one_in(2) ? "LEFT" : "RIGHT");
    if (word == "letter") return add(std::string(1, random_.pick(kModelLetters)));
    if (word == "digest") return add(random_.pick(kModelDigests));
    if (word == "exists-script") return add("return redis.call('exists', KEYS[1])");
    if (word == "five-bits") return add("u5");
    if (word == "triangle") return triangle();
    if (word == "place") return place();
    if (word == "group") return add(random_.one_in(4) ? "g2" : "g1");
    if (word == "consumer") return add(base::concat("c", random_.below(3)));
    if (word.ends_with("id")) return id(word);
    if (word == "seconds") return add(std::to_string(static_cast<double>(timeout_ms()) / 1000));
    add(std::to_string(number(word)));
  }

 private:
  // What elements are called. Behind these names are those of the fields with a number.
  static constexpr uint64_t kNames = 150, kCounters = 3;

  int64_t number(std::string_view word) {
    if (word == "number") return random_.between(-3, 6);
    if (word == "count") return random_.between(1, 3);
    if (word == "first") return random_.between(0, 3);
    if (word == "last") return random_.between(-4, 30);
    if (word == "length") return random_.between(0, 30);
    if (word == "bit") return random_.between(0, 1);
    // Some lie beyond what a string keeps in its entry.
    if (word == "offset") return random_.between(0, random_.one_in(40) ? 40'000 : 40);
    if (word == "milliseconds") return timeout_ms();
    if (word == "ttl") return ttl_ms();
    CHECK(word == "time") << word;
    return facts_.now_ms + (random_.one_in(8) ? -ttl_ms() : ttl_ms());
  }
  void list(std::string_view word) {
    const uint64_t first = random_.below(kNames + kCounters);
    for (uint64_t i = 0; i < several_; ++i) {
      if (word == "texts...") {
        text(i);
      } else if (word == "values...") {
        name();
        text(i);
      } else if (word == "scores...") {
        add(std::to_string(number("number")));
        name();
      } else {
        CHECK(word == "names...") << word;
        // Many follow each other, so that all of them are all that there are.
        several_ < 4 ? name() : add(name_of((first + i) % (kNames + kCounters)));
      }
    }
  }
  void add(std::string_view word) { command_.words.emplace_back(word); }
  std::string name_of(uint64_t number) const {
    if (number >= kNames) return base::concat("n", number - kNames);
    return base::concat("e", number, std::string(number % 5 == 4 ? facts_.long_bytes : 0, 'x'));
  }
  // Mostly one of a few, so that commands meet; now and then one of many.
  void name() { add(name_of(random_.below(random_.one_in(3) ? kNames : 8))); }
  // No other command has the same.
  void text(uint64_t number) {
    const size_t filling = random_.one_in(4) ? random_.below(facts_.long_bytes + 1) : 0;
    add(base::concat("u", facts_.unique, ".", number, std::string(filling, 'x')));
  }
  void place() {
    const ModelPlace place = random_.pick(kModelPlaces);
    add(place.longitude);
    add(place.latitude);
  }
  // Around the places of region 0.
  void triangle() {
    for (const char* degrees : {"-20", "45", "30", "45", "10", "65"}) add(degrees);
  }
  // "id": of any entry; "pending-id": of one that a group has read; "last-id".
  void id(std::string_view word) {
    const PlainStream stream = parse_plain_stream(facts_.held);
    std::vector<PlainId> ids = {stream.last_id};
    if (word == "id") {
      for (const auto& entry : stream.entries) ids.push_back(entry.first);
    } else if (word == "pending-id") {
      for (const auto& group : stream.groups) {
        for (const auto& pending : group.second.pending) ids.push_back(pending.first);
      }
    }
    add(print_plain_id(random_.pick(ids)));
  }
  int64_t timeout_ms() {
    constexpr int64_t kTimeoutsMs[] = {10, 100, 100, 700};  // the last one outlasts an election
    const int64_t ms = random_.pick(kTimeoutsMs);
    command_.timeout_us = 1000 * ms;
    return ms;
  }
  // The long ones are for clocks that jump.
  int64_t ttl_ms() {
    if (random_.one_in(4)) return 3'600'000 * random_.between(1, 30);
    return random_.between(1, random_.one_in(2) ? 100 : 3000);
  }

  Random& random_;
  const DrawFacts& facts_;
  CollectionCommand& command_;
  uint64_t several_;
};

std::string flat_text(const Reply& reply) {
  if (reply.type == Reply::Type::kNull) return kNil;
  if (reply.type == Reply::Type::kInteger) return std::to_string(reply.integer);
  std::string text = reply.text;
  for (const Reply& element : reply.elements) append_word(text, flat_text(element));
  return text;
}

// With CLAIM an entry has four elements, of which the third is a time.
std::string text_without_idle_times(const Reply& reply) {
  if (reply.elements.empty()) return flat_text(reply);
  std::string text;
  for (size_t i = 0; i < reply.elements.size(); ++i) {
    const Reply& element = reply.elements[i];
    if (i == 2 && element.type == Reply::Type::kInteger) continue;
    append_word(text, text_without_idle_times(element));
  }
  return text;
}

// The beginnings of errors, and what the models call them.
constexpr std::pair<std::string_view, std::string_view> kErrorsThatAnswer[] = {
    {"NOGROUP ", "NOGROUP"},
    {"ERR The XGROUP subcommand requires the key to exist", "NOGROUP"},
    {"BUSYGROUP ", "BUSYGROUP"}};

std::string_view answer_in_error(const Reply& error) {
  for (const auto& [beginning, answer] : kErrorsThatAnswer) {
    if (error.text.starts_with(beginning)) return answer;
  }
  return {};
}

}  // namespace

TwoKeys keys_of(const KindModel& kind, bool swapped) {
  return {base::concat(kCollectionKeyPrefix, kind.name, swapped ? ":b" : ":a"),
          base::concat(kCollectionKeyPrefix, kind.name, swapped ? ":a" : ":b")};
}

CollectionCommand draw_collection_command(Random& random, const KindModel& kind, TwoKeys keys,
                                          const DrawFacts& facts) {
  CollectionCommand command{&kind, &draw_model(random, kind), std::move(keys)};
  PatternDraw draw(random, facts, command);
  for (std::string_view rest = command.model->pattern; !rest.empty();) {
    const std::string_view word = rest.substr(0, rest.find(' '));
    draw.word(word);
    rest.remove_prefix(std::min(rest.size(), word.size() + 1));
  }
  return command;
}

bool is_answer(const Reply& error) { return !answer_in_error(error).empty(); }

std::string text_of_answer(const CollectionCommand& command, const Reply& reply) {
  if (reply.type == Reply::Type::kError) return std::string(answer_in_error(reply));
  if (reply.type != Reply::Type::kArray) return flat_text(reply);
  const std::string& name = command.words.front();
  std::vector<std::string> parts;
  for (size_t i = 0; i < reply.elements.size(); ++i) {
    if (name != "HGETALL" || i % 2 == 0) parts.emplace_back();
    const Reply& element = reply.elements[i];
    if (name == "XPENDING" && element.elements.size() == 4) {
      // Without the idle time.
      for (const size_t at : {0u, 1u, 3u})
        append_word(parts.back(), flat_text(element.elements[at]));
    } else if (name == "XREADGROUP") {
      append_word(parts.back(), text_without_idle_times(element));
    } else {
      append_word(parts.back(), flat_text(element));
    }
  }
  if (name == "HGETALL" || name == "SMEMBERS" || name == "SDIFF" || name == "GEOSEARCH") {
    std::sort(parts.begin(), parts.end());
  }
  std::string text;
  for (const std::string& part : parts) append_word(text, part);
  return text;
}

}  // namespace kvorum::simulation
