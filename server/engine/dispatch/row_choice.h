// Some commands turn out to be reads or writes only by their arguments. Belongs to the loop.
#pragma once

#include <cstdint>

#include "resp/parser.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

// Other commands always run with their row of the command table.
inline constexpr uint64_t kRowMayDiffer = command_flag::kScript | command_flag::kExec |
                                          command_flag::kGivesRequestId |
                                          command_flag::kSetsOptions | command_flag::kAsConfigSet;

// The row with which the command runs. A script with the flag no-writes gets that of the command's
// _RO form, and so is routed, paused and gated as a read. CONFIG SET is a write if it changes
// options of the cluster. For EXEC this chooses the rows of the queued commands. Compiles scripts.
const Command& choose_row(Node& node, Session& session, const Command& command,
                          resp::Arguments arguments);

}  // namespace kvorum::server
