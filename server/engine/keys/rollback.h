// CLIENT ROLLBACK ON: a transaction or script that fails leaves nothing behind. Belongs to the
// loop.
#pragma once

#include "absl/functional/function_ref.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

// Calls `run`, which writes one reply. If that is an error and the client has asked for it, all
// changes, events and messages are taken back; the reply stays. Inside a transaction this is left
// to EXEC.
void run_or_roll_back(CommandContext& context, absl::FunctionRef<void()> run);

}  // namespace kvorum::server
