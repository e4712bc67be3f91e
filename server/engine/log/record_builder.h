// The bytes, stamp and time of the record that a leader is making. Belongs to the loop.
#pragma once

#include <algorithm>
#include <string>

#include "base/buffers.h"
#include "storage/disk/hlc.h"
#include "storage/log/record.h"

namespace kvorum::server {

// From this size on a record keeps the buffer that it was made in, instead of being copied.
inline constexpr size_t kLongRecordBytes = size_t{32} << 10;

class RecordBuilder {
 public:
  // The next record's stamp is above this one.
  void observe(storage::Hlc hlc) { clock_.observe(hlc); }
  // What is added to the time of day for the stamp of each new record. Only a region sets it.
  void set_stamp_offset(int64_t offset_ms) { stamp_offset_ms_ = offset_ms; }
  // Whether records may contain the time of day, where it differs from their stamps: older builds
  // cannot read such records.
  void set_tells_time(bool tells) { tells_time_ = tells; }

  // --- For RecordLog: begin(), append the payload to bytes(), finish(), clear().
  void begin(storage::NodeId node, uint64_t now_ms) {
    const int64_t stamp_ms = std::max<int64_t>(static_cast<int64_t>(now_ms) + stamp_offset_ms_, 0);
    stamp_ = {clock_.next(static_cast<uint64_t>(stamp_ms)), node};
    time_ms_ = now_ms;
    storage::begin_record(bytes_);
  }
  // Completes `header`, and writes it and the checksum into bytes().
  void finish(const storage::Incarnation& incarnation, storage::RecordHeader& header,
              const storage::RecordOutput* output) {
    if (tells_time_ && header.unix_ms() != time_ms_) header.time_ms = time_ms_;
    storage::seal_record(incarnation, header, bytes_, output);
  }
  void clear() { base::clear_for_reuse(bytes_, 2 * kLongRecordBytes); }
  std::string& bytes() { return bytes_; }
  size_t size() const { return bytes_.size(); }
  // What is copied when the record soon outgrows its buffer; 0: that has room.
  size_t bytes_to_move() const { return size() > bytes_.capacity() / 8 * 7 ? size() : 0; }
  const storage::Stamp& stamp() const { return stamp_; }
  uint64_t time_ms() const { return time_ms_; }

 private:
  storage::HybridLogicalClock clock_;
  int64_t stamp_offset_ms_ = 0;
  storage::Stamp stamp_;
  uint64_t time_ms_ = 0;
  bool tells_time_ = false;
  std::string bytes_;
};

}  // namespace kvorum::server
