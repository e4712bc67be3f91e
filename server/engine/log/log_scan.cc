#include "server/engine/log/log_scan.h"

#include <algorithm>
#include <utility>

#include "base/buffers.h"
#include "server/engine/log/segment_reader.h"
#include "storage/log/wal.h"

namespace kvorum::server {

using storage::Lsn;

LogScan::Stop LogScan::read(Lsn last, absl::FunctionRef<bool(const storage::RecordView&)> visit) {
  // What was read ahead may not have been committed, and may be gone from the log by now.
  if (std::exchange(truncations_, log_.truncations()) != log_.truncations()) forget_disk();
  bool goes_on = true;
  const auto take = [&](const storage::RecordView& record) {
    position_ = record.header.lsn;
    return goes_on = visit(record);
  };
  const RecentRecords& recent = log_.recent();
  while (goes_on && status_.ok() && position_ < last) {
    if (slice_read_ < slice_.size()) {
      std::string_view rest = std::string_view(slice_).substr(slice_read_);
      const storage::RecordView record = storage::take_record(rest);
      slice_read_ += record.bytes.size();
      take(record);
    } else if (position_ >= recent.base().lsn && position_ < recent.last().lsn) {
      if (reader_ != nullptr) forget_disk();
      recent.for_each(position_, std::min(last, recent.last().lsn), std::ref(take));
    } else if (!take_slice()) {
      return status_.ok() ? Stop::kWaits : Stop::kFailed;
    }
  }
  if (!status_.ok()) return Stop::kFailed;
  return position_ < last ? Stop::kEnough : Stop::kAtEnd;
}

void LogScan::forget_disk() {
  reader_ = nullptr;
  base::clear_and_free(slice_);
  slice_read_ = 0;
}

bool LogScan::take_slice() {
  if (reader_ == nullptr) reader_ = std::make_shared<SegmentReader>(host_);
  if (reader_->busy()) return false;
  status_ = reader_->status();
  if (!status_.ok()) return false;
  storage::LogReader::Slice* const slice = reader_->take_slice();
  if (slice == nullptr) {
    if (position_ < log_.wal().written().lsn) read_from_disk(position_.next());
    return false;
  }
  slice_.swap(slice->bytes);
  slice_read_ = 0;
  const Lsn end = slice->last.lsn;
  if (end < std::min(log_.recent().base().lsn, log_.wal().written().lsn))
    read_from_disk(end.next());
  return true;
}

void LogScan::read_from_disk(Lsn first) {
  constexpr size_t kSliceBytes = size_t{1} << 20;
  reader_->begin(log_.wal(), first, kSliceBytes, [] {});
}

}  // namespace kvorum::server
