// The log of an archive, record by record. It needs no snapshot, so it also reads what cannot be
// restored. Blocks; one thread.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/progress.h"
#include "storage/archive/archive.h"
#include "tools/archive_input.h"
#include "tools/change_filter.h"

namespace kvorum::tools {

class ArchiveLog {
 public:
  // Lists the archive. `history`: an id or its beginning; empty: all. `input` outlives the result.
  [[nodiscard]] static absl::StatusOr<std::unique_ptr<ArchiveLog>> open(ArchiveInput& input,
                                                                        std::string_view history);

  // Not empty.
  [[nodiscard]] const std::vector<const storage::ArchiveHistory*>& histories() const {
    return histories_;
  }
  // Begins to read one of them. Only objects that overlap the window are fetched.
  void seek(const storage::ArchiveHistory& history, const LogWindow& window,
            base::Progress& progress);
  // A sentence for each part of that window that the history lacks.
  [[nodiscard]] const std::vector<std::string>& gaps() const { return gaps_; }
  // The next record of the window, in memory until the next call; nullptr at the end. After
  // kDataLoss the next call goes on with the next object. REQUIRES: after seek().
  [[nodiscard]] absl::StatusOr<const storage::RecordView*> next();

 private:
  ArchiveLog(storage::ArchiveAccess access, storage::ArchiveCatalog catalog);
  void choose_objects(const storage::ArchiveHistory& history);
  void choose_if_in_window(const storage::ArchiveObject& object);
  absl::Status open_object();

  const storage::ArchiveAccess access_;
  const storage::ArchiveCatalog catalog_;
  std::vector<const storage::ArchiveHistory*> histories_;
  LogWindow window_;
  std::vector<std::string> gaps_;
  std::deque<storage::ArchiveObject> of_runs_;
  storage::ObjectList objects_;
  size_t objects_read_ = 0;
  std::unique_ptr<storage::ObjectFetcher> fetcher_;
  storage::Lsn last_read_{0};                         // objects of two leaders may overlap
  std::unique_ptr<storage::LogObjectReader> reader_;  // of the current object
  absl::Status error_;                                // of seek(), for the first call of next()
};

}  // namespace kvorum::tools
