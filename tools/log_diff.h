// Compares the logs of two data directories or archives of one cluster: where they agree, and where
// they differ. Blocks on the disk; one thread.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/progress.h"
#include "storage/disk/file_system.h"
#include "storage/disk/types.h"
#include "tools/change_filter.h"

namespace kvorum::tools {

struct LogDiff {
  struct Side {
    std::string directory;  // without credentials
    std::string history;    // empty: it is no archive
    storage::NodeId node{0};
    storage::Lsn first{0};   // oldest record that is there; 0: there is none
    storage::Position last;  // newest
    storage::Lsn commit{0};  // as far as this log itself knows
  };
  // One lsn at which the two have different records.
  struct Difference {
    storage::Lsn lsn{0};
    std::array<std::string, 2> records;  // described, effects too
    bool same_position = false;          // their terms are equal too, which must never be
  };
  // Two snapshots with one cut and different contents.
  struct SnapshotDifference {
    storage::Lsn lsn{0};
    std::array<uint64_t, 2> digests{};
  };

  std::array<Side, 2> sides;
  uint64_t equal_records = 0;
  storage::Lsn equal_first{0};
  storage::Position equal_last;         // where they agree for the last time
  std::vector<Difference> differences;  // the first 20
  // Ranges of lsns that differ: first and last.
  std::vector<std::pair<storage::Lsn, storage::Lsn>> differing;
  uint64_t same_position_differs = 0;
  std::vector<SnapshotDifference> snapshots;
  std::vector<std::string> gaps;  // what an archive lacks, and so was not compared

  // Records that both logs call committed.
  [[nodiscard]] uint64_t committed_differences() const;
  // True if the logs differ where they never may: a bug, or damage that no checksum has noticed.
  [[nodiscard]] bool impossible() const;

  [[nodiscard]] std::string text() const;  // several lines, without a newline at the end
  [[nodiscard]] std::string json() const;
};

struct DiffOptions {
  std::string history;  // of an archive; empty: the one of the other side's cluster
  LogWindow window;
};

// kFailedPrecondition: not two logs of one cluster. kDataLoss: damage, with file and offset.
[[nodiscard]] absl::StatusOr<LogDiff> diff_logs(storage::FileSystem& files,
                                                const std::array<std::string, 2>& directories,
                                                base::Progress& progress,
                                                const DiffOptions& options = {});

}  // namespace kvorum::tools
