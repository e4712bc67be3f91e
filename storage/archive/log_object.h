// A log object of an archive: a run of committed records, with the bytes that they have in the log.
// docs/internals/archive-format.md has the format. One thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "storage/archive/object_name.h"
#include "storage/disk/compressed_file.h"
#include "storage/disk/file_system.h"
#include "storage/log/record.h"

namespace kvorum::storage {

// True if the record changes a key for a client. False for what an unused cluster logs by itself:
// elections, expiries, evictions, heartbeats and other bookkeeping.
[[nodiscard]] bool is_client_write(const RecordView& record);

struct LogObject {
  ArchiveObject object;
  std::string bytes;
  uint64_t plain_bytes = 0;  // before compression
};

// Pure.
class LogObjectBuilder {
 public:
  // `after`: the record before the first one that will be added.
  LogObjectBuilder(const RecordMark& after, const ArchiveWriter& writer);

  void reserve(size_t bytes) { bytes_.reserve(bytes); }
  // REQUIRES: it is the record after last().
  void add(const RecordView& record);

  [[nodiscard]] bool empty() const { return object_.to == object_.from; }
  [[nodiscard]] const RecordMark& last() const { return object_.to; }
  [[nodiscard]] size_t bytes() const { return bytes_.size() + frame_.size(); }
  [[nodiscard]] uint64_t plain_bytes() const { return plain_bytes_; }

  // REQUIRES: !empty().
  [[nodiscard]] LogObject finish(uint64_t uptime_ms) &&;

 private:
  void append(std::string_view plain);
  void end_frame();

  ArchiveObject object_;
  std::string bytes_;
  std::string frame_;  // waits to be compressed
  // Every write passes through it, so it competes with the clients for the processor.
  FrameCompressor compressor_{FrameCompressor::Effort::kFast};
  uint64_t plain_bytes_ = 0;
};

// Gives out only records that it has verified, and holds about 1 MiB or one record. Blocks on the
// disk. kDataLoss: the file is damaged, or is not what `object` says.
class LogObjectReader {
 public:
  // `shown`: what errors call the file.
  [[nodiscard]] static absl::StatusOr<std::unique_ptr<LogObjectReader>> open(
      FileSystem& files, const std::string& path, const ArchiveObject& object, std::string shown);

  // The next record, in memory until the next call; nullptr at the end.
  [[nodiscard]] absl::StatusOr<const RecordView*> next();

 private:
  LogObjectReader(std::unique_ptr<File> file, const ArchiveObject& object, std::string shown);
  absl::Status read_more();
  absl::Status damaged(std::string_view reason) const;

  const std::unique_ptr<File> file_;
  const ArchiveObject named_;
  const std::string shown_;
  ArchiveObject seen_;  // what was read so far; at the end it must equal `named_`
  uint64_t plain_bytes_ = 0, offset_ = 0;  // of the unpacked file
  std::string buffer_;
  std::string_view unread_;  // the end of `buffer_`
  RecordView record_;
};

}  // namespace kvorum::storage
