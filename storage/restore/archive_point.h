// Finds the history and the record of an archive that a point means. Of the log it reads only the
// objects that have records on both sides of a time. Blocks; one thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/progress.h"
#include "storage/archive/archive.h"
#include "storage/restore/point.h"

namespace kvorum::storage {

struct ArchivePoint {
  const ArchiveHistory* history = nullptr;
  const ArchiveSpan* span = nullptr;
  Lsn lsn{0};                // in `span`
  bool before_next = false;  // a later record is known to be after the time wanted
};

// `history`: an id or its beginning; empty: the one in use.
// kFailedPrecondition: it is not clear which history is meant. kNotFound: the archive does not go
// back to the point. kOutOfRange: it does not reach the point, or has the moment more than once.
// kDataLoss: the point is in a gap.
[[nodiscard]] absl::StatusOr<ArchivePoint> find_archive_point(const ArchiveAccess& access,
                                                              const ArchiveCatalog& catalog,
                                                              std::string_view history,
                                                              const Point& point,
                                                              base::Progress& progress);

// The histories whose id begins so. kNotFound, with a list of all: there is none.
[[nodiscard]] absl::StatusOr<std::vector<const ArchiveHistory*>> histories_named(
    const ArchiveAccess& access, const ArchiveCatalog& catalog, std::string_view history);

// The same, but a whole id gives only its history, though it may be the beginning of another's.
[[nodiscard]] absl::StatusOr<std::vector<const ArchiveHistory*>> histories_meant(
    const ArchiveAccess& access, const ArchiveCatalog& catalog, std::string_view history);

// A warning that names the alternative to `chosen`; empty if there is none. The archive cannot tell
// a test restore beside a stopped cluster from one that has replaced it.
[[nodiscard]] std::string choice_text(const ArchiveCatalog& catalog, const ArchiveHistory& chosen);

// "2026-11-21T10:00:00.000Z (lsn 5) to 2026-11-21T11:00:00.000Z (lsn 90)".
[[nodiscard]] std::string span_text(const ArchiveSpan& span);
// The end of an error: how to get the newest record that is still whole.
[[nodiscard]] std::string last_whole_text(Lsn lsn, uint64_t unix_ms);
// kDataLoss for the objects that are missing after `span`.
[[nodiscard]] absl::Status missing_after(const ArchiveAccess& access, const ArchiveHistory& history,
                                         const ArchiveSpan& span);

}  // namespace kvorum::storage
