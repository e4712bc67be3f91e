// Loads a data directory: the newest snapshot, then the log after it, of which the committed part
// is applied. The background thread reads and verifies the files, one slice ahead of the loop,
// which applies them. Belongs to the loop, except where it says "background thread".
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "replication/membership.h"
#include "replication/term_index.h"
#include "server/engine/host/host.h"
#include "server/engine/host/loading_progress.h"
#include "server/engine/log/recent_records.h"
#include "server/engine/persistence/backlog_hold.h"
#include "server/engine/persistence/kept_moments.h"
#include "storage/keyspace/keyspace.h"
#include "storage/log/identity.h"
#include "storage/log/recovery.h"
#include "storage/snapshot/spare_snapshot.h"

namespace kvorum::storage {
class SnapshotLoader;
class SnapshotReader;
}  // namespace kvorum::storage

namespace kvorum::server {

struct LoadedLog {
  storage::RecoveredLog log;
  std::optional<storage::EndMark> mark;
  std::vector<PublishedSnapshot> snapshots;  // oldest first; the last one was loaded
  storage::SpareSnapshot spare;              // room for the next one
  KeptMoments kept_moments;
  storage::Position applied;  // what the keyspace shows
  storage::Hlc applied_hlc{0};
  uint64_t time_ms = 0;          // time of day of the newest record; 0: there is none
  RecentRecords recent;          // the records after `applied`
  replication::TermIndex terms;  // of the log after the snapshot; in a region of all of it
  // Memberships in the snapshot and the log, oldest first, each with its lsn.
  std::vector<std::pair<storage::Lsn, replication::Membership>> memberships;
};

class Loader {
 public:
  // Called once, on the loop: everything is loaded, or the status says why not.
  using Done = std::function<void(const absl::Status&, LoadedLog)>;

  // `member`: there are other nodes, from which this one gets what is damaged here. `reset` returns
  // an empty keyspace, for a new try after half of a damaged snapshot was loaded.
  struct Settings {
    storage::Identity identity;
    std::string directory;
    bool member = false;
    bool witness = false;  // see witness_keys.h
    uint64_t sector_bytes = 0;
    storage::KernelBoot kernel_boot{};
    std::function<storage::Keyspace&()> reset;
  };
  Loader(Host& host, storage::Keyspace& keyspace, Settings settings, Done done);
  ~Loader();
  void start();
  const LoadingProgress& progress() const { return progress_; }

 private:
  struct Slot;

  absl::Status open_snapshot();  // background thread
  absl::Status check_restored() const;
  absl::Status check_snapshot() const;
  void load_snapshot();
  // Called when the snapshot cannot be read. True: it was put aside, and the one before it is
  // loaded.
  bool put_snapshot_aside(const absl::Status& status);
  void begin_log();
  void take_membership(storage::Lsn lsn, std::string_view encoded);
  void take_record(const storage::RecordView& record);
  void apply_committed(storage::Lsn commit);
  void apply(const storage::RecordView& record);
  void read_block();
  void block_read(Slot& slot);
  absl::Status open_log();  // background thread
  void begin_restored_log();
  void read_slice();
  void slice_read(Slot& slot);
  void read_earlier_terms();
  void update_progress();
  void finish(const absl::Status& status);
  // Runs `work` on the background thread with the next slot, then `next` on the loop.
  void run_blocking(std::function<void(Slot&)> work, std::function<void(Slot&)> next);

  Host& host_;
  storage::Keyspace* keyspace_;
  const Settings settings_;
  const Done done_;
  std::unique_ptr<storage::SnapshotReader> snapshot_;
  std::unique_ptr<storage::SnapshotLoader> snapshot_loader_;
  std::unique_ptr<storage::RecoveryReader> log_;
  std::vector<Slot> slots_;  // two: one is read into while the other is applied
  size_t turn_ = 0;
  int attempt_ = 0;  // one more for each snapshot that was put aside
  LoadedLog result_;
  uint64_t snapshot_bytes_ = 0;
  LoadingProgress progress_;
  int64_t started_us_ = 0, shown_us_ = 0;
};

}  // namespace kvorum::server
