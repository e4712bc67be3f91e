// The blocking work of the archiver. An object belongs to one background thread, except cancel().
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/engine/persistence/backup.h"
#include "storage/archive/continuation.h"
#include "storage/archive/log_object.h"
#include "storage/archive/object_fetcher.h"
#include "storage/archive/pruning.h"
#include "storage/log/log_reader.h"

namespace kvorum::server {

// What a new leader finds in its cluster's folder.
struct ArchiveSurvey {
  std::optional<storage::Continuation> own;    // its tip is a record in this node's log
  std::vector<storage::Continuation> earlier;  // their tips are older than that log
  bool has_history = false;  // the folder has objects, or the cluster was restored
};

struct LogUpload {
  storage::RecordMark after;
  storage::LogPlan plan;  // ends with the last record that may be uploaded
  // LogUploads with the same value see a log that has only grown.
  uint64_t truncations = 0;
  storage::ArchiveWriter writer;
  uint64_t room = 0;   // on the log's disk
  bool flush = false;  // upload also if all records are idle (idle_record.h)
  int64_t now_us = 0;  // monotonic
};

struct LogProgress {
  storage::Lsn last{0};  // every record up to here is archived, or idle
  std::optional<storage::ArchiveObject> object = {};  // if one was uploaded
  bool had_writes = false;                            // not all of its records were idle
  bool needs_check = false;  // earlier objects may be gone: only a listing can tell
};

struct SnapshotUpload {
  std::string path;
  uint64_t bytes = 0;
  storage::RecordMark chain_end;  // see put_snapshot()
  storage::ArchiveWriter writer;
  uint64_t room = 0;
  uint64_t write_ms = 0;  // see put_snapshot()
};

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
  // Uploads at most one object. kOutOfRange: the log no longer has its records.
  [[nodiscard]] absl::StatusOr<LogProgress> upload_log(const LogUpload& upload);
  [[nodiscard]] absl::StatusOr<storage::ArchiveObject> upload_snapshot(
      const SnapshotUpload& upload);
  // Prunes the chain that has the record `request.tip`, which may have grown since. False: that
  // chain is missing, or cannot be restored to its end.
  [[nodiscard]] absl::StatusOr<bool> check_and_prune(const storage::Incarnation& incarnation,
                                                     storage::PruneRequest request,
                                                     const OwnOrigin& origin);
  void cancel() { store_->cancel(); }

 private:
  absl::StatusOr<storage::ArchiveFolder> read_own_folder(const storage::Incarnation& incarnation,
                                                         const OwnOrigin& origin);
  absl::Status read_records(const LogUpload& upload);
  [[nodiscard]] bool may_have_lost_objects(const storage::ArchiveObject& newest, int64_t now_us);
  [[nodiscard]] bool is_missing(const storage::ArchiveObject& object);
  absl::Status check_room(uint64_t needed, uint64_t room);

  const std::shared_ptr<storage::ArchiveStore> store_;
  const storage::ArchiveAccess access_;
  const std::string directory_;
  bool removed_downloads_ = false;
  // Kept between uploads, as a new reader has to search its segment.
  std::unique_ptr<storage::LogReader> reader_;
  uint64_t truncations_ = 0;
  // The next object, which begins after `after_`. Idle records wait here for a write.
  std::optional<storage::LogObjectBuilder> builder_;
  storage::RecordMark after_;
  bool has_writes_ = false;
  // A failed upload may have arrived. The same object again leaves no overlap in the archive.
  std::optional<storage::LogObject> unconfirmed_;
  // A small object that was uploaded earlier. While it is there, nobody has emptied the store.
  std::optional<storage::ArchiveObject> witness_;
  int64_t next_probe_us_ = 0;
};

}  // namespace kvorum::server
