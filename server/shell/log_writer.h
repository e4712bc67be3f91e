// Takes log lines from any thread and writes them on a thread of its own, so that nobody waits for
// a pipe that is not read or for a full disk. Lines that cannot be written yet are kept, up to a
// limit. Beyond it they are dropped, and one line in their place says how many.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "server/shell/log_file.h"

namespace kvorum::server {

class LogWriter {
 public:
  static constexpr size_t kMaxQueuedBytes = size_t{1} << 20;

  // Opens the log and starts the thread. A thread that waits in a system call cannot be ended, so a
  // writer lives as long as the process.
  static absl::Status start(LogFile::Settings settings, LogWriter*& writer);

  // Any thread; never waits. `line` ends with a newline.
  void write(std::string_view line);
  // Any thread: reopens the file before the next line is written, and logs that.
  void reopen();
  // Waits until everything is written. False if that takes longer than `timeout_ms`, or if writing
  // fails. Async-signal-safe.
  bool drain(int timeout_ms) const;
  // Lines dropped since the start. Any thread.
  uint64_t dropped() const { return dropped_; }

 private:
  enum class State : uint8_t { kIdle, kWriting, kFailing };

  explicit LogWriter(LogFile::Settings settings) : file_(std::move(settings)) {}
  ~LogWriter() = default;

  void serve();
  void write_all(std::string_view lines, std::unique_lock<std::mutex>& lock);
  bool open_again(std::unique_lock<std::mutex>& lock);

  LogFile file_;  // used by the writer's thread only
  std::mutex mutex_;
  std::condition_variable arrived_;
  std::string queue_;     // guarded by mutex_
  uint64_t missing_ = 0;  // guarded by mutex_: lines dropped after those in the queue
  bool reopen_ = false;   // guarded by mutex_
  std::atomic<uint64_t> dropped_ = 0;
  std::atomic<State> state_ = State::kIdle;
};

}  // namespace kvorum::server
