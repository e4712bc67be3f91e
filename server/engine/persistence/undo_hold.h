// Remembers a moment that somebody may want back: that before the newest flush, or the one that
// `keep-lsn` names. An empty file carries it over a restart.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"
#include "storage/disk/types.h"

namespace kvorum::server {

struct UndoHold {
  storage::Lsn lsn{0};  // the data after this record can be restored
  int64_t since_unix_ms = 0;
  bool operator==(const UndoHold&) const = default;
};

// These block on the disk.
[[nodiscard]] absl::StatusOr<std::optional<UndoHold>> read_undo_hold(storage::FileSystem& files,
                                                                     const std::string& directory);
[[nodiscard]] absl::Status write_undo_hold(storage::FileSystem& files, const std::string& directory,
                                           const std::optional<UndoHold>& hold);

}  // namespace kvorum::server
