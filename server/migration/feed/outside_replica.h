// The connection of a Redis or Valkey that follows this node, or of a tool that acts as one. It
// gets only as much as its socket takes. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "server/cluster/commands/follower_view.h"
#include "server/engine/node.h"
#include "server/engine/persistence/rdb_copy.h"
#include "server/engine/persistence/snapshot_parts.h"
#include "server/migration/feed/feed.h"

namespace kvorum::server {

// What the replica has announced with REPLCONF.
struct ReplconfOptions {
  std::string host;  // empty: use the connection's address
  uint16_t port = 0;
  storage::RdbReaderKind reader = storage::RdbReaderKind::kRedis;
  bool takes_end_mark = false;
  bool only_copy = false;
  CopyContents contents = CopyContents::kAll;
  bool of_own_cluster = false;  // the replica has sent own_cluster_mark()
};

class OutsideReplica {
 public:
  // From now on the session gets no replies. The session outlives this object.
  OutsideReplica(Node& node, Session& session, ReplconfOptions options);

  // Call one of these two first. `uses_psync`: the replica acknowledges offsets and may resume.
  void begin_with_copy(bool uses_psync);
  void go_on_with(std::shared_ptr<Feed> feed);
  // After go_on_with(): asks for an ACK at once, and calls `then` when the first one comes.
  void confirm(std::function<void()> then);

  void acknowledged(int64_t offset);
  void write(TimeSlice& time);
  [[nodiscard]] bool has_more() const;
  void tick();
  // Closes the connection.
  void drop(std::string_view reason);

  // Null until the replica has its full copy, and if it does not use PSYNC.
  [[nodiscard]] std::shared_ptr<Feed> resumable_feed() const {
    return uses_psync_ ? feed_ : nullptr;
  }
  // The last record that the replica is known to have; Lsn::max() until it has loaded its copy.
  [[nodiscard]] storage::Lsn position() const;
  // Whether it counts for min-replicas-to-write.
  [[nodiscard]] bool is_good() const;
  [[nodiscard]] FollowerView view() const;

 private:
  void write_copy();
  void refuse_copy();
  void flush();
  void log(LogLevel level, std::string_view text) const;

  Node& node_;
  Session& session_;
  const ReplconfOptions options_;
  bool uses_psync_ = true;
  std::string id_;
  std::string first_line_;  // waits until the command has ended, whose reply is dropped
  std::optional<SnapshotParts> copy_;
  bool copy_begun_ = false;
  // No commands before its first ACK: Redis finds the end mark only at the end of a read.
  bool awaits_acknowledgement_ = false;
  std::shared_ptr<Feed> feed_;
  std::function<void()> confirmed_;
  bool more_ = false;
  uint64_t progress_bytes_ = 0;
  int64_t began_us_, progress_us_, pinged_us_;  // TurnClock::patience_us()
};

}  // namespace kvorum::server
