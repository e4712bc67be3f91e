// Makes log objects of the committed log, and uploads them. Blocks; one background thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/archive/archive_jobs.h"
#include "storage/archive/log_object.h"

namespace kvorum::server {

struct LogUpload {
  storage::RecordMark after;
  storage::LogPlan plan;  // ends with the last record that may be uploaded
  // LogUploads with the same value see a log that has only grown.
  uint64_t truncations = 0;
  storage::ArchiveWriter writer;
  uint64_t room = 0;   // on the log's disk
  bool flush = false;  // upload also if all records are idle (idle_record.h)
  int64_t now_us = 0;  // monotonic
  bool flat = false;   // see ArchiveObject::is_flat
  // The records that follow `after`, from another member. Empty: this node's log is read.
  std::string borrowed = {};
};

struct LogProgress {
  storage::Lsn last{0};  // every record up to here is archived, or idle
  std::optional<storage::ArchiveObject> object = {};  // if one was uploaded
  bool had_writes = false;                            // not all of its records were idle
  bool needs_check = false;  // earlier objects may be gone: only a listing can tell
  uint64_t plain_bytes = 0;  // of the object
};

class LogUploader {
 public:
  explicit LogUploader(ArchiveJobs& jobs) : jobs_(jobs), access_(jobs.access()) {}

  // Uploads at most one object. kOutOfRange: the log no longer has its records.
  [[nodiscard]] absl::StatusOr<LogProgress> upload_next(const LogUpload& upload);

 private:
  absl::Status read_records(const LogUpload& upload);
  void add_records(std::string_view records);
  [[nodiscard]] bool may_have_lost_objects(const storage::ArchiveObject& newest, int64_t now_us);
  [[nodiscard]] bool is_missing(const storage::ArchiveObject& object);

  ArchiveJobs& jobs_;
  const storage::ArchiveAccess& access_;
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
