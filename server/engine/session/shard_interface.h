// Everything that the engine knows of shards (docs/operate/shards.md). server/shards/ implements
// it. Without shards a command only tests two flags of ShardStatus. Belongs to the loop.
#pragma once

#include <string_view>

#include "server/engine/session/command.h"
#include "server/engine/session/loop_participant.h"
#include "server/engine/session/message_id.h"
#include "server/engine/session/refusal.h"
#include "storage/disk/types.h"

namespace kvorum::server {

// According to the log that this node has applied.
struct ShardStatus {
  bool has_map = false;
  bool routes = false;  // it is one of several shards, or serves no keys until it is a shard
  bool guards = false;  // it is the only shard, is stopped, or has only shard-secret so far
};

class ShardInterface : public LoopParticipant {
 public:
  // True, with `refusal` set, if the command is for another shard or can run at none.
  // REQUIRES: ShardStatus::routes.
  virtual bool is_misplaced(const Session& session, const Command& command,
                            resp::Arguments arguments, Refusal& refusal) const = 0;
  // Call it once, at the node that is about to run the command: a follower that is behind must not
  // refuse what its leader would run. REQUIRES: ShardStatus::guards.
  virtual Refusal guard(const Session& session, const Command& command,
                        resp::Arguments arguments) = 0;
  // At the leader: sends a message to the other shards once the record `gate` is committed.
  // `channel`: see PubSub::fanned_out_name.
  virtual void pass_on(std::string_view channel, std::string_view message, const MessageId& id,
                       storage::Lsn gate) = 0;
};

}  // namespace kvorum::server
