// The part of ClusterInterface that concerns the data directory: which cluster this node belongs
// to, which members the log names, and which files other nodes still need. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/engine/persistence/outside_use.h"
#include "storage/disk/file_system.h"
#include "storage/disk/types.h"
#include "storage/log/identity.h"
#include "storage/snapshot/snapshot_format.h"

namespace kvorum::server {

struct LoadedLog;

// What a snapshot has besides the keyspace.
struct SnapshotLabel {
  std::string membership;  // as encoded
  uint64_t wall_ms = 0;
  std::vector<storage::Position> term_ends = {};
};

class ClusterStorage {
 public:
  // Called when the directory is open. Calls `load` as soon as it is certain which cluster this
  // node belongs to: at once, or at the first start when all nodes are up and the cluster is born.
  // `directory` outlives this.
  virtual absl::Status admit(storage::DataDirectory& directory, std::function<void()> load) = 0;
  // True if there are other nodes, which have what may be lost or damaged here. REQUIRES: admit()
  // was called.
  virtual bool has_peers() const = 0;
  // Called when everything is loaded and the log has started. `newborn`: the log begins with this
  // start.
  virtual void start(LoadedLog result, bool newborn) = 0;

  // --- REQUIRES: started.
  // For a snapshot of the keyspace as it is now; nullopt: that has to wait until a record is
  // committed. `another_node`: the snapshot is for another data directory (a backup).
  virtual std::optional<SnapshotLabel> snapshot_label(bool another_node) const = 0;
  // A full disk had removed the newest records from the log. Now a snapshot that has them is
  // durable, and the log goes on after it.
  virtual void log_replaced(const storage::SnapshotInfo& info) = 0;
  // True if this keyspace is known to be wrong.
  virtual bool keyspace_differs() const = 0;
  // True while the keyspace has only its system database, to make room for a leader's snapshot.
  // May be called before the start, too.
  virtual bool keyspace_dropped() const = 0;
  // True if the keyspace is known to have every write that any node answered before this time
  // (monotonic). If not, the node sets out to learn it: ask again later.
  virtual bool has_writes_until(int64_t time_us) = 0;
  // The cluster's version: nothing that needs a later one may be written
  // (storage/disk/cluster_version.h).
  virtual uint32_t version() const = 0;
  // For a snapshot that can wait: true if it may begin now, as no other member writes one. Ask at
  // each tick until then. `data_bytes` tells how long that may take.
  virtual bool has_snapshot_turn(uint64_t data_bytes) = 0;
  // Tells the others the oldest record that this node could upload to its archive. A leader also
  // tells them the `first` that they should keep.
  virtual void announce_archive_hold(storage::Lsn first, storage::Lsn archives_from) = 0;
  // True if the record is known to be in this node's log, or in a snapshot that has replaced it.
  virtual bool log_ever_contained(storage::Position /*record*/) const { return false; }
  // Fetches committed records from other members: some megabytes from `first` on, as encoded, and
  // none after `last`. Empty: ask again at the next tick. kUnavailable: a member that may have
  // `first` does not answer. kNotFound: none can send it.
  virtual absl::StatusOr<std::string> borrow_log(storage::Lsn /*first*/, storage::Lsn /*last*/) {
    return absl::NotFoundError("there is no other member");
  }
  // For a leader that cannot borrow a record which the archive needs, as from release 0.7.0. True
  // if another voter has it: then that one is asked to lead, if it can now.
  virtual bool hand_over_for_archive(storage::Lsn record) = 0;
  // See CopyCheck.
  virtual OutsideUse use_of_archive() const { return OutsideUse::kAllowed; }
  virtual void adopt_archive() {}
  // Whether any member, as last heard, has the option archive.
  virtual bool any_member_has_archive() const { return false; }
  // What the leader has announced; 0: it keeps no log for an archive, or its build does not tell.
  // nullopt: there is no leader.
  virtual std::optional<storage::Lsn> leaders_archive_hold() const = 0;
  // For a witness: the leader's upper bound on a snapshot's size; nullopt: none is known.
  virtual std::optional<uint64_t> announced_data_bytes() const { return std::nullopt; }
  // At the leader: up to which record each follower has the log on disk.
  virtual std::vector<storage::Lsn> follower_positions() const = 0;
  // Writes what a backup needs besides the snapshot and the identity; runs on the background
  // thread.
  using Supplement =
      std::function<absl::Status(storage::FileSystem&, const std::string& directory)>;
  virtual Supplement backup_supplement() const = 0;

 protected:
  ~ClusterStorage() = default;
};

}  // namespace kvorum::server
