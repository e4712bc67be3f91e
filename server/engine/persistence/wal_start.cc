#include "server/engine/persistence/wal_start.h"

#include <utility>

#include "base/text.h"
#include "server/engine/host/random_hex.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/persistence/cluster_storage.h"
#include "server/engine/persistence/region_fsync.h"
#include "server/engine/persistence/room_keeper.h"
#include "server/engine/persistence/start_checks.h"
#include "storage/log/trust.h"

namespace kvorum::server {
namespace {

// Retired segments that are only overwritten when the disk is full: one to go on writing until
// there is a snapshot, one for a restart before that.
constexpr size_t kHeldSpares = 2;

bool has_peers(const TaskContext& task) { return task.cluster->storage().has_peers(); }

storage::WalOptions wal_options(const Options& options, Host& host,
                                const storage::DataDirectory& directory, uint64_t sector_bytes) {
  storage::WalOptions result;
  if (!directory.saved) {
    result.prepare = [&files = host.file_system(), path = directory.path,
                      identity = directory.identity]() mutable {
      return storage::save_identity(files, path, identity);
    };
  }
  result.log = [&host](std::string_view message) { host.log(LogLevel::kWarning, message); };
  result.directory = options.data_dir;
  result.segment_bytes = options.segment_size;
  result.grow_bytes = growth_of_segments(options.segment_size);
  result.sector_bytes = sector_bytes;
  result.max_spares = kHeldSpares + 2;
  result.held_spares = kHeldSpares;
  result.fsync = options.fsync;
  result.marks_end = true;
  result.begins_early = directory.identity.version >= storage::kOldestRunningVersion;
  result.keep_bytes = options.keep_bytes;
  result.kernel_boot = host.kernel_boot();
  result.monotonic_us = host.lane_clock_us();
  return result;
}

// Decides whether this node still has all that it acknowledged, and acts on that.
absl::Status judge_directory(const TaskContext& task, storage::DataDirectory& directory,
                             LoadedLog& result) {
  if (directory.identity.restored) {
    // It has acknowledged nothing, unless it is a copy that was made during an earlier start.
    result.log.claim_unknown = has_peers(task) && directory.identity.boot > 1;
    if (result.log.claim_unknown) {
      task.host.log(
          LogLevel::kWarning,
          base::concat("the data directory ", directory.path,
                       " was restored, and its first start did not finish: it may be a "
                       "copy from that time; this node votes again when it has caught up"));
    }
    return absl::OkStatus();
  }
  storage::Findings found{directory.path, directory.identity, result.log, result.mark};
  found.first_start_unfinished = directory.first_start_unfinished;
  found.has_snapshot = !result.snapshots.empty();
  // The log shows a member even if its founding record is lost.
  found.member = has_peers(task) || (!result.memberships.empty() &&
                                     result.memberships.back().second.members.size() > 1);
  // Older builds did not store their policy, so it is taken to be that of this start.
  if (task.options.fsync != storage::FsyncPolicy::kAlways &&
      !ended_as_region(task.keyspace(), result.recent)) {
    const bool same_boot = result.log.kernel_boot == task.host.kernel_boot();
    found.kept_by_older_build = same_boot ? storage::Kept::kInCache : storage::Kept::kInLostCache;
  }
  const storage::TrustVerdict verdict = storage::judge_directory(found);
  if (verdict.trust == storage::Trust::kRefused) return absl::DataLossError(verdict.reason);
  if (verdict.trust != storage::Trust::kWhole) {
    task.host.log(LogLevel::kWarning, base::concat("the data directory ", verdict.reason));
  }
  directory.identity.copied = verdict.copied;
  storage::apply_trust(verdict.trust, result.mark, result.log);
  if (verdict.trust != storage::Trust::kNewInstance) return absl::OkStatus();
  return storage::renew_instance(task.host.file_system(), directory, random_id(task.host));
}

// What has to be done and noted after loading, before the log is written to.
absl::Status prepare_log(const TaskContext& task, storage::DataDirectory& directory,
                         LoadedLog& result) {
  const bool empty = is_empty(result);
  if (absl::Status status = judge_directory(task, directory, result); !status.ok()) return status;
  if (result.log.damaged) {
    task.host.log(LogLevel::kError,
                  base::concat("ALARM: ", result.log.damage,
                               "; the log ends before it, the rest comes from the other nodes"));
  }
  if (!result.log.clean_stop && !empty) {
    task.host.log(LogLevel::kInfo,
                  base::concat("the log ends with lsn ", result.log.last.lsn.value(),
                               " and without a clean stop"));
  }
  // The new segment's start names the newest membership: the one whose record was read. The log may
  // name a later one, whose record did not reach the disk.
  if (!result.log.cut_by_damage && !result.memberships.empty()) {
    result.log.membership = result.memberships.back().first;
  }
  return absl::OkStatus();
}

}  // namespace

bool is_empty(const LoadedLog& result) {
  return storage::is_empty(result.log) && result.snapshots.empty();
}

absl::StatusOr<std::unique_ptr<storage::Wal>> start_wal(const TaskContext& task,
                                                        storage::DataDirectory& directory,
                                                        uint64_t sector_bytes, LoadedLog& result) {
  if (!has_peers(task)) {
    absl::Status status = check_no_dump_was_added(task, directory.path, result);
    if (!status.ok()) return status;
  }
  if (absl::Status status = check_can_follow_source(task); !status.ok()) return status;
  if (absl::Status status = prepare_log(task, directory, result); !status.ok()) return status;
  storage::WalOptions settings = wal_options(task.options, task.host, directory, sector_bytes);
  // A member or a region would tell the others that it has synced all of its log.
  settings.may_defer_recovery_sync =
      !holds_region(task.keyspace()) &&
      (!has_peers(task) || task.options.fsync != storage::FsyncPolicy::kAlways);
  return storage::Wal::start(task.host.file_system(), std::move(settings), directory.identity,
                             result.log);
}

}  // namespace kvorum::server
