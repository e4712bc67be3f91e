// Sends one snapshot file to one follower, in chunks, while no more than a window of them is
// unacknowledged. The file is read ahead on a background thread. Knows nothing of sockets: chunks
// leave through a callback, acknowledgements come in. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/host.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class SnapshotSender {
 public:
  static constexpr uint64_t kChunkBytes = 64 << 10;
  static constexpr uint64_t kWindowBytes = 1 << 20;
  // After so long without an acknowledgement what was not acknowledged is sent again.
  static constexpr int64_t kResendUs = 2'000'000;

  struct Source {
    std::string path;  // of a published snapshot; may be removed once it is open
    storage::Position cut;
    uint64_t bytes = 0;
  };
  // Called on the loop; each may destroy the sender.
  struct Events {
    // Never from inside start() or tick().
    std::function<void(peer::SnapshotChunk&& chunk)> send;
    // The follower has verified and loaded all of it (OK), or why that will not be: nothing more is
    // sent. kNotFound: the file is gone; kAborted: the follower could not.
    std::function<void(const absl::Status& status)> finished;
    // If set and true, further chunks wait for the next acknowledgement.
    std::function<bool()> must_give_way = nullptr;
  };

  // `term`: in which this node leads. `host` outlives the sender.
  SnapshotSender(Host& host, Source source, storage::Term term, bool keyspace_only, Events events);
  ~SnapshotSender();
  SnapshotSender(const SnapshotSender&) = delete;
  SnapshotSender& operator=(const SnapshotSender&) = delete;

  // Call once.
  void start();
  // An acknowledgement of another term or cut is ignored. If its offset is below an earlier one,
  // the follower has restarted, and the transfer goes back to there.
  void acknowledged(const peer::SnapshotAck& ack);
  // Resends if it is time to: chunks and acknowledgements are lost with links.
  void tick();

  const Source& source() const { return source_; }
  uint64_t sent_bytes() const { return sent_; }
  uint64_t acknowledged_bytes() const { return acknowledged_; }

 private:
  struct Block {
    uint64_t end() const { return offset + bytes.size(); }

    uint64_t offset = 0;
    std::string bytes;
  };
  struct Reading;

  void read_on();
  void block_read();
  void send_on();
  // False: the sender was destroyed.
  bool send_chunks(uint64_t end);
  void finish(const absl::Status& status);

  Host& host_;
  const Source source_;
  const storage::Term term_;
  const bool keyspace_only_;
  const Events events_;
  const std::shared_ptr<Reading> reading_;  // shared with the background job
  std::deque<Block> blocks_;                // read, and not all sent
  uint64_t sent_ = 0;                       // everything before it was given to `send`
  uint64_t acknowledged_ = 0;
  int64_t acknowledged_us_ = 0;  // when that moved, or was sent again
  bool busy_ = false;
  bool finished_ = false;
};

}  // namespace kvorum::server
