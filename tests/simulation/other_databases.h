// Commands of the kinds that the checked keys leave out: on whole databases, moving keys, scans,
// long values, documents, filters, messages. They use three databases besides 0, whose contents no
// client checks. Their effects have to be the same on every node, and an undo has to leave no trace
// of them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/simulation/command_model.h"
#include "tests/simulation/parameters.h"
#include "tests/support/random.h"

namespace kvorum::simulation {

using CommandWords = std::vector<std::string>;

// A pipeline for a connection that has selected this database, and has it selected afterwards too.
// `now_ms`: Unix time.
std::vector<CommandWords> draw_other_commands(Random& random, int database, const Parameters& world,
                                              int64_t now_ms);

// 1, 2 or 3. Half of the worlds of the newest version have high ones in place of the last two.
int draw_other_database(Random& random, const Parameters& world);
inline constexpr int kHighOtherDatabases[] = {16, 1024};

}  // namespace kvorum::simulation
