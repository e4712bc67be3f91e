// Point-in-time restore: makes of the snapshots and the log of one data directory, or of a backup,
// a new directory that a server can be started on (begin_restored_directory,
// storage/log/identity.h). Blocks on the disk, and holds the whole keyspace in memory; one thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/progress.h"
#include "storage/disk/file_system.h"
#include "storage/disk/types.h"
#include "storage/keyspace/keyspace.h"
#include "storage/log/record.h"
#include "tools/point.h"

namespace kvorum::tools {

struct RestoreOptions {
  std::string from;
  std::string to;
  // Snapshots of the same cluster, or directories with such, besides those in `from`.
  std::vector<std::string> snapshots;
  Point until;
  // True: the directory is for a node of the cluster that `from` belongs to. It keeps that
  // incarnation, and only records known to be committed count. False: it founds a new cluster, with
  // the incarnation below.
  bool rejoin = false;
  storage::Incarnation incarnation{};  // of the new cluster; random
};

struct RestoreReport {
  storage::Position position;  // newest record that is in it
  uint64_t unix_ms = 0;        // of that record
  storage::Lsn base{0};        // cut of the snapshot it began with; 0: with an empty keyspace
  uint64_t records = 0;        // of the log, after that
  uint64_t keys = 0;
  uint64_t bytes = 0;  // of the snapshot written
  // As far as the log itself said; records after it may never have been answered.
  storage::Lsn commit{0};
  std::vector<std::string> passed_over;  // damaged snapshots, and what is wrong with them
  std::string lost_end;                  // why the log has ended too early; empty: it has not
  // `until` is a time after `unix_ms`, and the input does not show that nothing was written
  // between.
  bool input_ends_early = false;
};

// `from` is only read. After an error `to` is empty.
// kAlreadyExists: `to` is not empty. kNotFound: what is there does not go back to the point.
// kOutOfRange: it does not reach the point, or has the moment more than once and names the lsns to
// choose from. kDataLoss: damage before it. kFailedPrecondition: not what it should be.
[[nodiscard]] absl::StatusOr<RestoreReport> restore(storage::FileSystem& files,
                                                    const RestoreOptions& options,
                                                    base::Progress& progress);

struct RestoredData {
  std::unique_ptr<storage::Keyspace> keyspace;
  RestoreReport report;  // without keys and bytes
};
// The same, but in memory: `to` is not used. A lost end of the log is an error here.
[[nodiscard]] absl::StatusOr<RestoredData> restore_data(storage::FileSystem& files,
                                                        const RestoreOptions& options,
                                                        base::Progress& progress);

}  // namespace kvorum::tools
