// The blocking work of the archiver, apart from the log (log_uploader.h). An object belongs to one
// background thread, except cancel() and copy_bytes().
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/engine/persistence/backup.h"
#include "storage/archive/archive.h"
#include "storage/archive/continuation.h"
#include "storage/archive/object_fetcher.h"
#include "storage/archive/pruning.h"
#include "storage/log/log_reader.h"

namespace kvorum::server {

// What a new leader finds in its cluster's folder.
struct ArchiveSurvey {
  std::optional<storage::Continuation> own;    // its tip is a record in this node's log
  std::vector<storage::Continuation> earlier;  // their tips are older than that log
  std::vector<storage::Continuation> later;    // their tips are beyond the part that was searched
  bool has_objects = false;
  bool has_history = false;  // the folder has objects, or the cluster was restored
};

struct SnapshotUpload {
  std::string path;
  uint64_t bytes = 0;
  storage::RecordMark chain_end;  // see put_snapshot()
  storage::ArchiveWriter writer;
  uint64_t room = 0;
  uint64_t write_ms = 0;  // see put_snapshot()
  bool may_compress = true;
};

// For an error of LogReader.
[[nodiscard]] inline bool is_gone_from_log(const absl::Status& status) {
  return absl::IsNotFound(status) || absl::IsDataLoss(status);
}

// Of a restored cluster. The jobs that list its folder upload it if it is missing there.
using OwnOrigin = std::optional<storage::ArchiveOrigin>;

class ArchiveJobs {
 public:
  // `directory`: that of the archive; empty for a remote.
  ArchiveJobs(std::shared_ptr<storage::ArchiveStore> store, storage::FileSystem& files,
              std::string data_directory, std::string directory)
      : store_(std::move(store)),
        access_{*store_, files, std::move(data_directory)},
        directory_(std::move(directory)) {}

  // `plan` has the whole log, which begins with the record `oldest`.
  [[nodiscard]] absl::StatusOr<ArchiveSurvey> survey(const storage::LogPlan& plan,
                                                     storage::Lsn oldest, const OwnOrigin& origin);
  // If the store fails, a compressed copy stays in the data directory for the next attempt.
  [[nodiscard]] absl::StatusOr<storage::ArchiveObject> upload_snapshot(
      const SnapshotUpload& upload);
  // The disk space that this copy takes, or may take while it is written. 0: there is none.
  [[nodiscard]] uint64_t copy_bytes() const { return copy_bytes_; }
  void remove_copy();
  // Prunes the chain that has the record `request.tip`, which may have grown since. False: that
  // chain is missing, or cannot be restored to its end.
  [[nodiscard]] absl::StatusOr<bool> check_and_prune(const storage::Incarnation& incarnation,
                                                     storage::PruneRequest request,
                                                     const OwnOrigin& origin);
  // Notes in this cluster's folder that it runs beside the other histories of the archive. Returns
  // how many notes it has uploaded: none if there is no such folder.
  [[nodiscard]] absl::StatusOr<size_t> note_other_histories(const storage::Incarnation& incarnation,
                                                            const OwnOrigin& origin);
  [[nodiscard]] absl::Status check_room(uint64_t needed, uint64_t room);
  [[nodiscard]] const storage::ArchiveAccess& access() const { return access_; }
  void cancel() { store_->cancel(); }
  void resume() { store_->resume(); }

 private:
  absl::StatusOr<storage::ArchiveFolder> read_own_folder(const storage::Incarnation& incarnation,
                                                         const OwnOrigin& origin,
                                                         storage::ListedHours listed);
  // False: it has no room, or cannot be made for another reason.
  [[nodiscard]] bool make_copy(const SnapshotUpload& upload);
  [[nodiscard]] std::string copy_path() const;

  const std::shared_ptr<storage::ArchiveStore> store_;
  const storage::ArchiveAccess access_;
  const std::string directory_;
  std::string copy_source_;  // the path of the snapshot that has a whole copy
  std::atomic<uint64_t> copy_bytes_ = 0;
  std::set<storage::Incarnation> noted_histories_;
};

}  // namespace kvorum::server
