// Gives a deployment one login: it tells the other shards of this one's changes of users, and takes
// theirs. docs/internals/shard-protocol.md has the rules. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>

#include "server/engine/access/password.h"
#include "server/shards/moves/leader_parts.h"

namespace kvorum::server {

// Makes the shard's present users the start of a new history, so that they do not spread.
// REQUIRES: this node may write, and no record is open.
void forget_user_histories(TaskContext& task);

class UserExchange {
 public:
  explicit UserExchange(LeaderParts parts) : parts_(parts) {}

  void receive(ShardLink& from, shard_link::ChangedUsers changed);
  void tick();

 private:
  // What update() depends on at this shard.
  struct Inputs {
    uint64_t users_revision = 0;
    Requirepass requirepass = {};
    bool old_password_overlaps = false;
    uint64_t map_changes = 0;
    bool has_stored_history = false;
    bool operator==(const Inputs&) const = default;
  };

  [[nodiscard]] Inputs inputs() const;
  void update(const storage::ShardMap& map);
  void tell_when_durable(shard_link::ChangedUsers changed);
  void tell();

  const LeaderParts parts_;
  std::optional<Inputs> updated_for_;  // nullopt: update() is due
  shard_link::ChangedUsers users_to_tell_;
  uint64_t revision_ = 0;  // rises with each change of users_to_tell_
  // users_to_tell_ may be sent once the log is durable up to there.
  std::optional<storage::Lsn> lsn_before_telling_;
};

}  // namespace kvorum::server
