// For commands whose reply can be far larger than the data, as it may repeat values: a million
// times a value of a megabyte would exhaust the memory. Belongs to the loop.
#pragma once

#include "base/long_work.h"
#include "server/engine/command/command.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

class LongReply {
 public:
  explicit LongReply(CommandContext& context) : context_(context) {}

  // Call it before each element; it also keeps the node alive. False: the reply has passed
  // a limit and the command is refused (KeyAccess::refuse), so the handler should return.
  [[nodiscard]] bool make_room() {
    loop_.step();
    return context_.reply.has_room(0) &&
           (context_.session.output.buffer().size() <= base::kStretchBytes || grow());
  }

 private:
  bool grow();

  CommandContext& context_;
  base::LongLoop loop_;
};

}  // namespace kvorum::server
