// One seed of a cluster whose clients have several connections at several nodes, and expect one
// Redis. docs/internals/testing.md says what it checks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/simulation/simulation.h"

namespace kvorum::simulation::applications {

// What all seeds of a run have in common. Each seed draws what is empty here.
struct Focus {
  std::string pattern = {}, placement = {}, members = {};
  std::vector<std::string_view> faults = {};  // two of them strike together

  // From names with commas between them, such as "counter,no-fault". Nothing if one is unknown,
  // or if they name faults that cannot go together.
  static std::optional<Focus> parse(std::string_view names);
  // All names, for a usage message.
  static std::string choices();
};

Result simulate_applications(uint64_t seed, bool print, const Focus& focus);

}  // namespace kvorum::simulation::applications
