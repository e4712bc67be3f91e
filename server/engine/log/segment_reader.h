// Reads records that are no longer in memory from the log's files, one slice at a time. That has a
// background thread of its own: on the snapshots' thread, each slice would wait for a write and
// sync of up to eight times its size. Belongs to the loop, and may be destroyed while a read is
// under way.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "server/engine/host/host.h"
#include "storage/log/log_reader.h"
#include "storage/log/wal.h"

namespace kvorum::server {

class SegmentReader {
 public:
  explicit SegmentReader(Host& host) : host_(host) {}
  SegmentReader(const SegmentReader&) = delete;
  SegmentReader& operator=(const SegmentReader&) = delete;
  // The open segment may have been removed. Closing it then frees its blocks, which takes too long
  // for the loop.
  ~SegmentReader() {
    if (job_->busy || job_->reader != nullptr)
      host_.run(
          Lane::kReader, [job = job_] { job->reader = nullptr; }, [] {});
  }

  // Reads about `bytes` from the record `first` on, then calls `done`. REQUIRES: !busy().
  void begin(storage::Wal& wal, storage::Lsn first, size_t bytes, std::function<void()> done) {
    if (job_->reader != nullptr && job_->reader->next() == first) {
      job_->reader->extend(wal.plan(first));
    } else {
      job_->replaced = std::exchange(
          job_->reader,
          std::make_unique<storage::LogReader>(host_.file_system(), wal.plan(first), first));
    }
    job_->busy = true;
    host_.run(
        Lane::kReader,
        [job = job_, bytes] {
          job->replaced = nullptr;
          job->found = job->reader->read_some(bytes, job->slice);
        },
        [job = job_, done = std::move(done)] {
          job->busy = false;
          done();
        });
  }
  [[nodiscard]] bool busy() const { return job_->busy; }

  // --- The result of the last read. REQUIRES: !busy().
  [[nodiscard]] const absl::Status& status() const { return job_->found.status(); }
  // Null: nothing was read, or it has been taken already. Valid until begin().
  storage::LogReader::Slice* take_slice() {
    return job_->found.ok() && std::exchange(*job_->found, false) ? &job_->slice : nullptr;
  }

 private:
  struct Job {
    std::unique_ptr<storage::LogReader> reader;
    std::unique_ptr<storage::LogReader> replaced;  // to be closed on the background thread
    storage::LogReader::Slice slice;
    absl::StatusOr<bool> found = false;
    bool busy = false;  // the other fields belong to the background thread meanwhile
  };

  Host& host_;
  const std::shared_ptr<Job> job_ = std::make_shared<Job>();
};

}  // namespace kvorum::server
