#include "server/regions/links/record_queue.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace kvorum::server {

uint64_t RecordQueue::restart() {
  batches_.clear();
  waiting_bytes_ = 0;
  awaited_ = {};
  has_next_ = false;
  sender_behind_ = true;
  return ++epoch_;
}

bool RecordQueue::add(std::string message, const link::Records& records) {
  received_bytes_ += records.entries.size();
  if (records.epoch != epoch_) return true;
  sender_behind_ = records.behind;
  if (records.entries.empty()) return true;
  if (waiting_bytes_ > link::kWindowBytes) return false;
  waiting_bytes_ += records.entries.size();
  newest_ = std::max(newest_, records.newest);
  batches_.push_back({std::move(message), records.entries.size()});
  return true;
}

bool RecordQueue::behind() const {
  constexpr uint64_t kMuchBytes = uint64_t{1} << 20;
  return sender_behind_ || waiting_bytes_ > kMuchBytes;
}

void RecordQueue::skip(size_t bytes) {
  CHECK(bytes <= batches_.front().unread && bytes <= waiting_bytes_);
  waiting_bytes_ -= bytes;
  batches_.front().unread -= bytes;
  if (batches_.front().unread == 0) batches_.pop_front();
}

void RecordQueue::pop() {
  CHECK(has_next_);
  has_next_ = false;
  skip(1 + next_.bytes.size());
}

void RecordQueue::look_ahead(absl::FunctionRef<bool(const storage::RegionRecord&)> visit) {
  Batch& batch = batches_.front();
  if (batch.unread > batch.unseen) return;
  std::string_view rest =
      std::string_view(batch.message).substr(batch.message.size() - batch.unread);
  storage::RegionRecord record;
  while (rest.starts_with(link::Records::kRecord)) {
    rest.remove_prefix(1);
    if (!storage::take_region_record(rest, record) || !visit(record)) break;
  }
  batch.unseen = rest.size();
}

const storage::RegionRecord* RecordQueue::next(const storage::VersionVector& logged) {
  while (!batches_.empty() && !malformed_) {
    if (has_next_) {
      if (next_.stamp > logged[next_.origin]) return &next_;
      pop();
      continue;
    }
    const Batch& batch = batches_.front();
    std::string_view rest =
        std::string_view(batch.message).substr(batch.message.size() - batch.unread);
    const char kind = rest.front();
    rest.remove_prefix(1);
    if (kind == link::Records::kRecord) {
      has_next_ = storage::take_region_record(rest, next_) && next_.stamp <= newest_;
      malformed_ = !has_next_;
      continue;
    }
    storage::FieldReader fields(rest);
    awaited_ = storage::VersionVector::take(fields);
    malformed_ = kind != link::Records::kWait || !fields.ok();
    if (malformed_ || !logged.covers(awaited_)) break;
    awaited_ = {};
    skip(batch.unread - fields.rest().size());
  }
  return nullptr;
}

}  // namespace kvorum::server
