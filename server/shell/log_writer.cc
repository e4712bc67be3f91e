#include "server/shell/log_writer.h"

#include <pthread.h>
#include <signal.h>
#include <time.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <thread>
#include <utility>

#include "base/text.h"
#include "server/shell/logging.h"

namespace kvorum::server {

namespace {

// How long to wait before a failed write is tried again: the disk is full, or a pipe has no reader.
constexpr std::chrono::seconds kRetryInterval{1};
// The most that one system call writes. Always whole lines, as the file may be rotated between two
// calls.
constexpr size_t kLogWriteBytes = 64 * 1024;

std::string_view first_lines(std::string_view lines) {
  const size_t end = lines.substr(0, kLogWriteBytes).rfind('\n');
  return lines.substr(0, end == std::string_view::npos ? kLogWriteBytes : end + 1);
}

}  // namespace

absl::Status LogWriter::start(LogFile::Settings settings, LogWriter*& writer) {
  auto* made = new LogWriter(std::move(settings));
  if (absl::Status status = made->file_.open(); !status.ok()) {
    delete made;
    return status;
  }
  // Signals are handled by the main thread.
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  std::thread thread([made] { made->serve(); });
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  pthread_setname_np(thread.native_handle(), "kvorum-log");
  thread.detach();
  writer = made;
  return absl::OkStatus();
}

void LogWriter::write(std::string_view line) {
  {
    const std::lock_guard lock(mutex_);
    // Once a line is dropped, so are all after it until the queue is taken: the log has one gap,
    // not many.
    if (missing_ > 0 || queue_.size() + line.size() > kMaxQueuedBytes) {
      ++missing_;
      ++dropped_;
      return;
    }
    queue_ += line;
    if (state_ == State::kIdle) state_ = State::kWriting;
  }
  arrived_.notify_one();
}

void LogWriter::reopen() {
  {
    const std::lock_guard lock(mutex_);
    reopen_ = true;
  }
  arrived_.notify_one();
}

bool LogWriter::drain(int timeout_ms) const {
  for (int waited_ms = 0; state_ == State::kWriting && waited_ms < timeout_ms; ++waited_ms) {
    const timespec millisecond = {0, 1'000'000};
    nanosleep(&millisecond, nullptr);
  }
  return state_ == State::kIdle;
}

void LogWriter::serve() {
  std::unique_lock lock(mutex_);
  while (true) {
    arrived_.wait(lock, [this] { return reopen_ || !queue_.empty(); });
    if (reopen_) open_again(lock);
    std::string lines = std::exchange(queue_, {});
    if (missing_ > 0) {
      lines += log_line(LogLevel::kWarning,
                        base::concat(std::exchange(missing_, 0),
                                     " lines of this log are missing here: it could not be "
                                     "written as fast as they came"));
    }
    write_all(lines, lock);
    if (queue_.empty()) state_ = State::kIdle;
  }
}

void LogWriter::write_all(std::string_view lines, std::unique_lock<std::mutex>& lock) {
  size_t done = 0;
  while (done < lines.size()) {
    lock.unlock();
    const ssize_t written = file_.write(first_lines(lines.substr(done)));
    const bool failed = written < 0 && errno != EINTR;
    lock.lock();
    done += static_cast<size_t>(std::max<ssize_t>(written, 0));
    state_ = failed ? State::kFailing : State::kWriting;
    if (failed) arrived_.wait_for(lock, kRetryInterval, [this] { return reopen_; });
    // If the old file ends in the middle of a line, that line is written again in the new file.
    if (reopen_ && open_again(lock)) done = lines.substr(0, done).rfind('\n') + 1;
  }
}

bool LogWriter::open_again(std::unique_lock<std::mutex>& lock) {
  reopen_ = false;
  lock.unlock();
  const absl::Status status = file_.open();
  lock.lock();
  const std::string line =
      status.ok() ? log_line(LogLevel::kInfo, "the log file was reopened")
                  : log_line(LogLevel::kError,
                             base::concat("the log goes on in the old file: ", status.message()));
  queue_.insert(0, line);
  return status.ok();
}

}  // namespace kvorum::server
