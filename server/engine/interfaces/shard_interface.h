// Everything that the engine knows of shards (docs/operate/shards.md). server/shards/ implements
// it. Without shards a command only tests flags of ShardStatus. Belongs to the loop.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "server/engine/command/command.h"
#include "server/engine/command/refusal.h"
#include "server/engine/interfaces/loop_participant.h"
#include "server/engine/interfaces/shard_status.h"
#include "server/engine/session/message_id.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class GatheredParts;

class ShardInterface : public LoopParticipant {
 public:
  // True, with `refusal` set, if the command is for another shard or can run at none. The kind
  // is kTryAgain if that depends on a move whose sender has not decided yet.
  // REQUIRES: ShardStatus::checks_slots.
  virtual bool is_misplaced(const Session& session, const Command& command,
                            resp::Arguments arguments, Refusal& refusal) const = 0;
  // Call it once, at the node that is about to run the command: a follower that is behind must not
  // refuse what its leader would run. REQUIRES: ShardStatus::alone_or_stopped.
  virtual Refusal guard(const Session& session, const Command& command,
                        resp::Arguments arguments) = 0;
  // At the leader: sends a message to the other shards once the record `gate` is committed.
  // `channel`: see PubSub::fanned_out_name.
  virtual void pass_on(std::string_view channel, std::string_view message, const MessageId& id,
                       storage::Lsn gate) = 0;

  // --- Search commands among several shards (shard_parts.h). REQUIRES: argument 1 exists.
  // Asks all shards for their parts. Null: this node does not lead.
  virtual std::shared_ptr<GatheredParts> gather(const Session& session,
                                                resp::Arguments arguments) = 0;
  // Runs a change of indexes at all shards, even if its client leaves. `done` gets the encoded
  // reply, never from inside this call. False: this node does not lead.
  virtual bool change_everywhere(const Session& session, resp::Arguments arguments,
                                 std::function<void(std::string)> done) = 0;
};

}  // namespace kvorum::server
