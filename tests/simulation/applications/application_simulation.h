// One seed of a cluster whose clients have several connections at several nodes, and expect one
// Redis. docs/internals/testing.md says what it checks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "tests/simulation/simulation.h"

namespace kvorum::simulation::applications {

// What all seeds of a run have in common. Each seed draws what is empty here.
struct Focus {
  std::string pattern = {}, fault = {}, placement = {};

  // From names with commas between them, such as "counter,no-fault". Nothing if one is unknown.
  static std::optional<Focus> parse(std::string_view names);
  // All names, for a usage message.
  static std::string choices();
};

Result simulate_applications(uint64_t seed, bool print, const Focus& focus);

}  // namespace kvorum::simulation::applications
