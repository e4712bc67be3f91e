// The moments that somebody may want back, and whose snapshot and log a node therefore keeps for a
// while. Empty files carry them over a restart.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"
#include "storage/disk/types.h"

namespace kvorum::server {

struct KeptMoment {
  storage::Lsn lsn{0};  // the data after this record can be restored
  int64_t since_unix_ms = 0;
  bool operator==(const KeptMoment&) const = default;
};

struct KeptMoments {
  // By lsn. Each stands for one or more flushes: it has the lsn before the first of them, and the
  // time of the last.
  std::vector<KeptMoment> flushes;
  std::optional<KeptMoment> asked;  // by `keep-lsn`
  bool operator==(const KeptMoments&) const = default;

  // `newest_snapshot`: the cut of the node's newest snapshot.
  void add_flush(KeptMoment before, storage::Lsn newest_snapshot);
  void erase_if(absl::FunctionRef<bool(const KeptMoment&)> is_over);
  [[nodiscard]] std::vector<storage::Lsn> lsns() const;
  // Lsn::max() if there is none.
  [[nodiscard]] storage::Lsn oldest() const;
};

// These block on the disk.
[[nodiscard]] absl::StatusOr<KeptMoments> read_kept_moments(storage::FileSystem& files,
                                                            const std::string& directory);
[[nodiscard]] absl::Status write_kept_moments(storage::FileSystem& files,
                                              const std::string& directory,
                                              const KeptMoments& moments);

}  // namespace kvorum::server
