// The engine's state for a client whose commands are forwarded to the leader, at both nodes.
// server/cluster/forwarding/ keeps it up to date.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "server/engine/options/command_names.h"
#include "server/engine/session/reply_receipts.h"
#include "storage/log/record.h"

namespace kvorum::server {

class CallReport;
class RemoteClient;
class ReplyRecorder;
struct ShardPart;

// The state of a session's oldest forwarded command, if that blocks at the leader.
struct LeaderWait {
  enum class Kind : uint8_t { kNone, kFollowers /* WAIT */, kKey };
  enum class Unblock : uint8_t { kNo, kAsTimeout, kWithError };

  Kind kind = Kind::kNone;
  bool confirmed = false;          // for kKey: a leader has said that it waits there
  Unblock unblock = Unblock::kNo;  // what CLIENT UNBLOCK wants, until the command is back or done
  uint32_t unblocked = 0;          // how many commands CLIENT UNBLOCK has ended
};

// At the client's own node.
struct ForwardingState {
  // Commands that go to the leader and are not answered yet. While there are any, the session is
  // not blocked here, and the replies of later commands are held (ClusterInterface::hold_reply).
  uint32_t commands = 0;
  bool watches = false;  // a WATCH was forwarded, so its EXEC has to be too
  size_t bytes = 0;      // memory of the commands; at the leader: of the unexecuted ones
  // Replies that are not in the output yet, as they have come in part or wait for a forwarded one.
  size_t held_output_bytes = 0;
  LeaderWait leader_wait;
};

// At the leader, in a session that stands for a client of another node.
struct ProxyState {
  [[nodiscard]] bool is_for_other_node() const { return client != nullptr || part != nullptr; }

  RemoteClient* client = nullptr;  // of a member of this cluster
  ShardPart* part = nullptr;       // or of a shard's leader, which may be this node
  storage::RecordSource source;    // how a record names its current command
  uint16_t databases = 0;          // the option at the client's node; 0: not known
  ReplyRecorder* reply_recorder = nullptr;
  CallReport* call_report = nullptr;            // set if the other node counts its commands
  const CommandNames* command_names = nullptr;  // the other node's rename-command settings
  std::string_view attachment;                  // of the command that runs (users_to_load.h)
  bool watch_returns_lsn = false;               // WATCH answers with an lsn instead of OK
  bool returns_last_ids = false;                // XREAD answers with its IDs instead of waiting
  bool sends_receipts = false;                  // its node answers CallReport::Note::kWantsReceipt
  ReplyReceipts receipts;
  // While Session::last_write equals this, the client's last write was lost with an earlier leader.
  std::optional<storage::Position> write_lost_at;
};

}  // namespace kvorum::server
