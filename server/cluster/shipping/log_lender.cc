#include "server/cluster/shipping/log_lender.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "storage/log/record.h"
#include "storage/log/wal.h"

namespace kvorum::server {

using storage::Lsn;
using storage::NodeId;

void LogLender::receive(NodeId from, const peer::LogWanted& wanted) {
  constexpr size_t kSliceBytes = 512 << 10;
  if (!cluster_.started()) return;
  storage::Wal& wal = log_.wal();
  const Lsn first = wanted.first;
  if (first < wal.oldest_lsn() || first > wal.written().lsn) return answer(from, {first, {}});
  const Lsn last = std::min(wanted.last, log_.commit().lsn);
  // A node that has just started does not know the commit yet.
  if (first > last || wal.truncation_pending() || (reader_ != nullptr && reader_->busy())) return;
  if (reader_ == nullptr) reader_ = std::make_unique<SegmentReader>(host_);
  asked_us_ = clock_.monotonic_us();
  reader_->begin(wal, first, kSliceBytes,
                 [this, from, first, last] { send_slice(from, first, last); });
}

void LogLender::send_slice(NodeId to, Lsn first, Lsn last) {
  storage::LogReader::Slice* const slice = reader_->take_slice();
  if (slice == nullptr) {
    const bool is_gone = absl::IsNotFound(reader_->status()) || absl::IsDataLoss(reader_->status());
    reader_ = nullptr;
    if (is_gone) answer(to, {first, {}});
    return;
  }
  // The slice may go on with records that are not committed.
  std::string_view rest = slice->bytes;
  while (!rest.empty() && storage::take_record(rest).header.lsn < last) {
  }
  slice->bytes.resize(slice->bytes.size() - rest.size());
  const bool is_at_end = slice->last.lsn >= last;
  answer(to, {first, std::exchange(slice->bytes, {})});
  if (is_at_end) reader_ = nullptr;
}

void LogLender::answer(NodeId to, peer::LogRecords records) const {
  if (PeerLink* const link = cluster_.ready_link(to)) link->send_bulk(std::move(records));
}

// An open segment keeps its disk space, even after it was removed.
void LogLender::tick() {
  constexpr int64_t kIdleUs = 5'000'000;
  if (reader_ != nullptr && !reader_->busy() && clock_.monotonic_us() - asked_us_ >= kIdleUs)
    reader_ = nullptr;
}

}  // namespace kvorum::server
