#include "server/commands/long_reply.h"

#include "server/engine/node.h"
#include "server/engine/replayed_command.h"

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
