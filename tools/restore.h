// Point-in-time restore: makes of the snapshots and the log of one data directory, of a backup or
// of an archive a new directory that a server can be started on (begin_restored_directory,
// storage/log/identity.h). Blocks on the disk, and holds the whole keyspace in memory; one thread.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/progress.h"
#include "storage/disk/file_system.h"
#include "storage/log/record.h"
#include "storage/restore/point.h"
#include "storage/restore/replay.h"

namespace kvorum::tools {

struct RestoreOptions {
  std::string from;
  std::string to;
  // Snapshots of the same cluster, or directories with such, besides those in `from`.
  std::vector<std::string> snapshots;
  std::string history;  // of an archive: an id or its beginning; empty: the one in use
  storage::Point until;
  // True: the directory is for a node of the cluster that `from` belongs to. It keeps that
  // incarnation, and only records known to be committed count. False: it founds a new cluster, with
  // the incarnation below.
  bool rejoin = false;
  storage::Incarnation incarnation{};  // of the new cluster; random
  uint64_t now_ms = 0;                 // Unix time, for its origin
};

using storage::RestoredData;
using storage::RestoreReport;

// `from` is only read. After an error `to` is empty.
// kAlreadyExists: `to` is not empty. kNotFound: what is there does not go back to the point.
// kOutOfRange: it does not reach the point, or has the moment more than once and names the lsns to
// choose from. kDataLoss: damage before it. kFailedPrecondition: not what it should be.
[[nodiscard]] absl::StatusOr<RestoreReport> restore(storage::FileSystem& files,
                                                    const RestoreOptions& options,
                                                    base::Progress& progress);

// The same, but in memory: `to` is not used. A lost end of the log is an error here.
[[nodiscard]] absl::StatusOr<RestoredData> restore_data(storage::FileSystem& files,
                                                        const RestoreOptions& options,
                                                        base::Progress& progress);

}  // namespace kvorum::tools
