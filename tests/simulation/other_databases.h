// Commands of the kinds that the checked keys leave out: on whole databases, moving keys, scans,
// long values, messages. They use databases 1 to 3, whose contents no client checks. Their effects
// have to be the same on every node, and an undo has to leave no trace of them.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "tests/simulation/command_model.h"
#include "tests/support/random.h"

namespace kvorum::simulation {

using CommandWords = std::vector<std::string>;

// A pipeline for a connection that has selected this database, and has it selected afterwards too.
// `collections`: the kinds of keys besides strings. `now_ms`: Unix time.
std::vector<CommandWords> draw_other_commands(Random& random, int database,
                                              std::span<const KindModel* const> collections,
                                              int64_t now_ms);

inline constexpr int kFirstOtherDatabase = 1, kLastOtherDatabase = 3;

}  // namespace kvorum::simulation
