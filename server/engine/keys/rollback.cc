#include "server/engine/keys/rollback.h"

#include <string_view>

#include "server/engine/keys/key_access.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

void run_or_roll_back(CommandContext& context, absl::FunctionRef<void()> run) {
  Session& session = context.session;
  if (!session.settings.rolls_back || session.inside.any()) return run();
  const size_t reply_begin = session.output.unsealed().size();
  context.keys.begin_attempt();
  run();
  // A command that was refused (KeyAccess::refuse) is taken back by Dispatch.
  if (session.output.unsealed().substr(reply_begin).starts_with('-') && !context.keys.refused()) {
    context.keys.roll_back();
  }
  context.keys.end_attempt();
}

}  // namespace kvorum::server
