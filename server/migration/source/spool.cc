#include "server/migration/source/spool.h"

#include <algorithm>
#include <array>
#include <utility>

#include "storage/disk/file_system.h"

namespace kvorum::server {

// The background thread's while it is out, except for `owner` and `path`.
struct Spool::Job {
  void run(storage::FileSystem& files) {
    if (file == nullptr) {
      auto made = storage::create_anew(files, path);
      status = made.status();
      if (!made.ok()) return;
      file = *std::move(made);
    }
    const std::array<std::string_view, 1> pieces = {to_write};
    if (!to_write.empty()) status = file->write_at(write_at, pieces);
    if (!status.ok() || to_read.empty()) return;
    const absl::StatusOr<size_t> got = file->read_at(read_at, to_read.data(), to_read.size());
    status = got.status();
    if (got.ok() && *got != to_read.size()) status = absl::DataLossError(path + ": cut short");
  }

  Spool* owner = nullptr;
  std::string path;
  std::unique_ptr<storage::File> file;
  std::string to_write, to_read;
  uint64_t write_at = 0, read_at = 0;
  absl::Status status;
};

Spool::Spool(Host& host, std::string path, size_t memory_bytes)
    : host_(host), limit_(memory_bytes), job_(std::make_shared<Job>()) {
  job_->owner = this;
  job_->path = std::move(path);
}

Spool::~Spool() {
  job_->owner = nullptr;
  remove_file();
}

void Spool::keep_in_memory() {
  limit_ = SIZE_MAX;
  remove_file();
  read_ = written_ = 0;
}

void Spool::remove_file() {
  if (!busy_ && written_ == 0 && status_.ok()) return;
  host_.run(
      Lane::kBackground,
      [&files = host_.file_system(), job = job_] {
        files.remove(job->path).IgnoreError();
        job->file = nullptr;
      },
      [] {});
}

const std::string& Spool::path() const { return job_->path; }

void Spool::add(std::string_view bytes) {
  if (!uses_file() && ready_bytes_ < limit_) return add_ready(std::string(bytes));
  unwritten_ += bytes;
  start_job();
}

void Spool::add_ready(std::string bytes) {
  ready_bytes_ += bytes.size();
  if (!bytes.empty()) ready_.push_back(std::move(bytes));
}

std::string Spool::take() {
  if (ready_.empty()) return {};
  std::string bytes = std::move(ready_.front());
  ready_.pop_front();
  ready_bytes_ -= bytes.size();
  start_job();
  return bytes;
}

void Spool::start_job() {
  constexpr uint64_t kReadBytes = uint64_t{1} << 20;
  if (busy_ || !status_.ok()) return;
  const bool has_room = ready_bytes_ < limit_;
  if (has_room && read_ == written_) return add_ready(std::exchange(unwritten_, {}));
  job_->to_read.resize(has_room ? std::min(kReadBytes, written_ - read_) : 0);
  job_->to_write = std::exchange(unwritten_, {});
  if (job_->to_read.empty() && job_->to_write.empty()) return;
  job_->read_at = read_;
  job_->write_at = written_;
  busy_ = true;
  host_.run(
      Lane::kBackground, [&files = host_.file_system(), job = job_] { job->run(files); },
      [job = job_] {
        if (job->owner != nullptr) job->owner->job_done();
      });
}

void Spool::job_done() {
  busy_ = false;
  status_ = std::exchange(job_->status, absl::OkStatus());
  if (!status_.ok()) return;
  written_ += job_->to_write.size();
  read_ += job_->to_read.size();
  add_ready(std::exchange(job_->to_read, {}));
  start_job();
}

}  // namespace kvorum::server
