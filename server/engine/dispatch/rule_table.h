// What the tables of refusals.cc and holds.cc share: their input, and how a rule is found.
#pragma once

#include <cstddef>
#include <iterator>

#include "resp/parser.h"
#include "server/engine/command/command.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/node.h"

namespace kvorum::server {

// A command that is about to run.
struct Attempt {
  [[nodiscard]] bool is(uint64_t flags) const { return (command.flags & flags) != 0; }
  // Like is(), but EXEC also has the flags of its queued commands.
  [[nodiscard]] bool does(uint64_t flags) const { return has_flag(session, command, flags); }
  // Changes of members and options need only a majority, so that they can lower the write quorum.
  [[nodiscard]] bool needs_write_quorum() const {
    return does(command_flag::kWrite) && !changes_membership(command) &&
           !writes_only_options(session, command);
  }
  [[nodiscard]] bool leads() const { return node.log().leading(); }
  [[nodiscard]] const ClusterStatus& cluster() const { return node.cluster_status(); }
  [[nodiscard]] const Options& options() const { return node.options().values(); }

  Node& node;
  const Session& session;
  const Command& command;
  resp::Arguments arguments;
};

// The first of `kRules` whose function `applies` is true for the attempt; null if there is none.
// Every command passes here, so the compiler unrolls the search and sees each function.
template <const auto& kRules, size_t kIndex = 0>
[[gnu::always_inline]] inline auto first_rule(const Attempt& attempt) -> decltype(&kRules[0]) {
  if constexpr (kIndex == std::size(kRules)) {
    return nullptr;
  } else {
    constexpr auto kApplies = kRules[kIndex].applies;
    return kApplies(attempt) ? &kRules[kIndex] : first_rule<kRules, kIndex + 1>(attempt);
  }
}

}  // namespace kvorum::server
