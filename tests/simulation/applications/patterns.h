// What an application will send in one episode: a pattern that libraries use, with drawn delays and
// further commands that race with it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/simulation/applications/episode.h"
#include "tests/support/random.h"

namespace kvorum::simulation::applications {

inline constexpr int64_t kPauseMs = 1000;

// When a request is sent: `delay_us` after an earlier step, or after the episode's beginning.
struct Trigger {
  std::optional<size_t> step = {};
  bool pipelined = false;  // after that step was sent, not after it was answered
  int64_t delay_us = 0;
};

struct Step {
  Request request;
  Trigger trigger;
};

// Where a connection goes.
struct Seat {
  enum class Node : uint8_t {
    kAny,
    kLeader,
    kFollower,
    kStruck,    // by the episode's first fault
    kSpared,    // any other
    kPrevious,  // that of the connection before it
  };

  Node node = Node::kAny;
  bool needs_data = false;  // a witness has no keyspace events and no change stream
};

struct Plan {
  std::vector<Seat> connections;
  bool uses_script_cache = false;
  std::vector<Step> steps;
  std::vector<Words> final_reads;  // of all keys, for the time when all steps are over
};

std::vector<std::string_view> pattern_names();

// Names of keys and channels end in `suffix`. Delays are drawn around `commit_us`, the time that a
// write takes to commit. REQUIRES: `pattern` is one of pattern_names().
Plan draw_plan(std::string_view pattern, const std::string& suffix, int64_t commit_us,
               Random& random);

}  // namespace kvorum::simulation::applications
