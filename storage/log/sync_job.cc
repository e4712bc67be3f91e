#include "storage/log/sync_job.h"

#include <utility>

#include "base/check.h"

namespace kvorum::storage {

SegmentSyncer::SegmentSyncer(std::shared_ptr<File> file, uint64_t (*monotonic_us)())
    : file_(std::move(file)), monotonic_us_(monotonic_us) {}

SegmentSyncer::Outcome SegmentSyncer::sync() {
  const auto now_us = [this] { return monotonic_us_ != nullptr ? monotonic_us_() : 0; };
  const std::lock_guard lock(mutex_);
  const uint64_t begin_us = now_us();
  if (status_.ok() && preceding_ != nullptr) status_ = std::exchange(preceding_, nullptr)();
  if (status_.ok()) status_ = file_->sync();
  return {status_, now_us() - begin_us};
}

void SegmentSyncer::precede_next_sync(std::function<absl::Status()> work) {
  const std::lock_guard lock(mutex_);
  CHECK(preceding_ == nullptr);
  preceding_ = std::move(work);
}

}  // namespace kvorum::storage
