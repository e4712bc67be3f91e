// A FIFO queue of bytes that spills to a temporary file above a memory limit. Belongs to the loop;
// the background thread writes and reads the file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "server/engine/host/host.h"

namespace kvorum::server {

class Spool {
 public:
  // With `memory_bytes` 0 everything goes to the file. The destructor removes the file.
  Spool(Host& host, std::string path, size_t memory_bytes);
  Spool(const Spool&) = delete;
  Spool& operator=(const Spool&) = delete;
  ~Spool();

  void add(std::string_view bytes);
  // The next bytes; empty: none are ready now.
  [[nodiscard]] std::string take();
  // Removes the file, and makes no other. REQUIRES: empty().
  void keep_in_memory();
  // Uses a file again.
  void keep_in_file_beyond(size_t memory_bytes) { limit_ = memory_bytes; }

  [[nodiscard]] bool empty() const { return ready_.empty() && !uses_file(); }
  // take() has more, now or later.
  [[nodiscard]] bool has_more() const { return status_.ok() ? !empty() : !ready_.empty(); }
  // True if no bytes wait to be written to the file, and no file job is running.
  [[nodiscard]] bool written() const { return !busy_ && unwritten_.empty(); }
  [[nodiscard]] size_t memory_bytes() const { return ready_bytes_ + unwritten_.size(); }
  [[nodiscard]] uint64_t file_bytes() const { return written_; }
  [[nodiscard]] const std::string& path() const;
  // After an error nothing may be added, and only the bytes before the file can be taken.
  [[nodiscard]] const absl::Status& status() const { return status_; }

 private:
  struct Job;

  [[nodiscard]] bool uses_file() const { return !written() || read_ < written_; }
  void add_ready(std::string bytes);
  void remove_file();
  void start_job();
  void job_done();

  Host& host_;
  size_t limit_;
  // The order of the bytes: ready_, the file from read_ on, unwritten_.
  std::deque<std::string> ready_;
  size_t ready_bytes_ = 0;
  uint64_t read_ = 0, written_ = 0;
  std::string unwritten_;
  const std::shared_ptr<Job> job_;
  bool busy_ = false;
  absl::Status status_;
};

}  // namespace kvorum::server
