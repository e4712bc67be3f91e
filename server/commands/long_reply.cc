#include "server/commands/long_reply.h"

#include "server/engine/dispatch/replayed_command.h"
#include "server/engine/node.h"

namespace kvorum::server {

bool LongReply::grow() {
  OutputQueue& output = context_.session.output;
  if (output.unsealed().size() > context_.node.options().values().max_reply_bytes &&
      !replays_source(context_.node)) {
    context_.keys.refuse(kReplyTooLong);
    return false;
  }
  base::reserve_long(output.buffer(), 0);
  return true;
}

}  // namespace kvorum::server
