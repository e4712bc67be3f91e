// Strings from "1" to "3", which commands change on conditions. So few values make conditions hold.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/text.h"
#include "tests/simulation/command_model.h"

namespace kvorum::simulation {

namespace {

int64_t counter_in(std::string_view value) { return value.empty() ? 0 : value.front() - '0'; }

std::string_view digest_of_counter(std::string_view value) {
  return value.empty() ? kNil : kModelDigests[static_cast<size_t>(counter_in(value) - 1)];
}

// The condition is the last two words.
bool condition_holds(const Execution& run) {
  const std::string& test = run.words[run.words.size() - 2];
  const std::string_view held = run.before[0];
  const bool equal = (test.starts_with("IFD") ? digest_of_counter(held) : held) == run.words.back();
  return equal == test.ends_with("EQ");
}

bool leaves_counter(const Execution& run, std::string_view value, std::string_view answer) {
  return run.answered(answer) && run.after[0] == value && run.after[1] == run.before[1];
}

bool sets_counter_if(const Execution& run) {
  return condition_holds(run) ? leaves_counter(run, run.words[2], "OK")
                              : leaves_counter(run, run.before[0], kNil);
}

bool deletes_counter(const Execution& run, bool deletes) {
  return leaves_counter(run, deletes ? "" : run.before[0], deletes ? "1" : "0");
}

bool deletes_counter_if(const Execution& run) {
  return deletes_counter(run, !run.before[0].empty() && condition_holds(run));
}

bool deletes_equal_counter(const Execution& run) {
  return deletes_counter(run, run.before[0] == run.words[2]);
}

bool sets_both_counters(const Execution& run) {
  const bool absent = run.words.back() == "NX";
  if (run.before[0].empty() != absent || run.before[1].empty() != absent) {
    return leaves_counter(run, run.before[0], "0");
  }
  return run.answered("1") && run.after[0] == run.words[3] && run.after[1] == run.words[5];
}

bool counts_within_bounds(const Execution& run) {
  const int64_t old = counter_in(run.before[0]);
  const int64_t sum = old + run.number(3);
  const int64_t bounded = std::clamp<int64_t>(sum, 1, 3);
  if (bounded != sum && run.words.back() != "SATURATE") {
    return leaves_counter(run, run.before[0], base::concat(old, " 0"));
  }
  return leaves_counter(run, std::to_string(bounded), base::concat(bounded, " ", bounded - old));
}

bool answers_digest(const Execution& run) { return run.answered(digest_of_counter(run.before[0])); }

constexpr CommandModel kCounterCommands[] = {
    {"SET key count IFEQ count", 4, Access::kWrites, sets_counter_if},
    {"SET key count IFNE count", 2, Access::kWrites, sets_counter_if},
    {"SET key count IFDEQ digest", 2, Access::kWrites, sets_counter_if},
    {"SET key count IFDNE digest", 1, Access::kWrites, sets_counter_if},
    {"DELEX key IFEQ count", 2, Access::kWrites, deletes_counter_if},
    {"DELEX key IFDNE digest", 2, Access::kWrites, deletes_counter_if},
    {"DELIFEQ key count", 2, Access::kWrites, deletes_equal_counter},
    {"MSETEX 2 key count other count NX", 2, Access::kWrites, sets_both_counters},
    {"MSETEX 2 key count other count KEEPTTL XX", 2, Access::kWrites, sets_both_counters},
    {"INCREX key BYINT number LBOUND 1 UBOUND 3", 4, Access::kWrites, counts_within_bounds},
    {"INCREX key BYINT number LBOUND 1 UBOUND 3 SATURATE", 2, Access::kWrites,
     counts_within_bounds},
    {"DIGEST key", 6, Access::kReads, answers_digest},
    {"GETRANGE key 0 -1", 2, Access::kReads,
     [](const Execution& run) { return run.answered(run.before[0]); }},
};

}  // namespace

const KindModel kCounterModel = {"counter", kCounterCommands};

}  // namespace kvorum::simulation
