// Receives a snapshot from the leader: a background thread writes the chunks to a file, and they
// are acknowledged when they are there. When the file is whole, verified and durable, the owner
// decides whether and when that thread loads it into a new keyspace. Knows nothing of sockets.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/host.h"
#include "storage/keyspace/keyspace.h"
#include "storage/log/identity.h"
#include "storage/snapshot/snapshot_format.h"
#include "storage/snapshot/spare_snapshot.h"

namespace kvorum::server {

class SnapshotReceiver {
 public:
  // Called on the loop. Only `installed` may destroy the receiver.
  struct Events {
    // Also from inside receive().
    std::function<void(const peer::SnapshotAck& ack)> acknowledge;
    // The file `path`, of `bytes`, is durable under its name, and `keyspace` has its contents,
    // which may be moved from it; null after skip_load(). When this returns, the snapshot is
    // acknowledged as a whole: by then the log has to go on at the cut.
    std::function<void(std::unique_ptr<storage::Keyspace>&& keyspace,
                       const storage::SnapshotInfo& info, const std::string& path, uint64_t bytes)>
        installed;
    // The transfer is over, and the leader was told so. The message names what is wrong.
    std::function<void(const absl::Status& status)> failed;
    // Room in the directory that a transfer may take for its file; may be null. nullopt: a job on
    // the background thread is still reserving it.
    std::function<std::optional<storage::SpareSnapshot>()> take_spare = nullptr;
    // For the entries that are loaded.
    std::function<storage::AccessClock()> access_clock;
  };

  // `identity`: of the cluster whose snapshots are taken. `host` outlives the receiver.
  SnapshotReceiver(Host& host, const storage::Identity& identity, std::string directory,
                   Events events, bool at_witness = false);
  ~SnapshotReceiver();
  SnapshotReceiver(const SnapshotReceiver&) = delete;
  SnapshotReceiver& operator=(const SnapshotReceiver&) = delete;

  // Another cut, or a later term, begins a new transfer in place of the one under way; a chunk of
  // an earlier term is ignored. A repeated chunk is acknowledged again; one that leaves a gap is
  // answered with where to go on.
  void receive(peer::SnapshotChunk&& chunk);
  bool is_of_this_transfer(const peer::SnapshotChunk& chunk) const;

  // True while the file is verified and durable, and waits for one of the next two calls.
  bool verified() const { return stage_ == Stage::kVerified; }
  void load();
  // Ends the transfer at once, without a keyspace.
  void skip_load();

  // Of the transfer under way.
  bool lacks_chunks() const { return stage_ == Stage::kReceiving && received_ < total_bytes_; }
  storage::Term term() const { return term_; }
  storage::Position cut() const { return cut_; }
  bool keyspace_only() const { return keyspace_only_; }
  uint64_t total_bytes() const { return total_bytes_; }
  uint64_t read_bytes() const { return received_; }
  uint64_t left_bytes() const { return total_bytes_ - received_; }
  int64_t last_io_us() const { return last_io_us_; }  // monotonic: of a chunk

 private:
  enum class Stage : uint8_t { kNone, kReceiving, kVerifying, kVerified, kLoading, kInstalled };
  struct Transfer;

  void begin(const peer::SnapshotChunk& chunk);
  void abandon();
  static void let_go(Host& host, std::shared_ptr<Transfer> transfer);
  void write_on();
  void verify();
  void load_on();
  void install();
  void acknowledge();
  void fail(const absl::Status& status);
  // Runs `work` on the background thread, then `next` on the loop, if the work went well and the
  // transfer is still the current one.
  void run_on_lane(std::function<absl::Status(Transfer&)> work, std::function<void()> next);

  Host& host_;
  const storage::Identity identity_;
  const std::string directory_;
  const Events events_;
  const bool at_witness_;  // see SnapshotLoader

  Stage stage_ = Stage::kNone;
  storage::Term term_{0};
  storage::Position cut_;
  uint64_t total_bytes_ = 0;
  bool keyspace_only_ = false;
  std::shared_ptr<Transfer> transfer_;  // shared with the background job
  std::vector<std::string> queue_;      // chunks for the next job
  uint64_t received_ = 0;               // everything before it is in the file or on its way there
  uint64_t written_ = 0;                // everything before it is in the file
  int64_t last_io_us_ = 0;
  bool writing_ = false;
};

}  // namespace kvorum::server
