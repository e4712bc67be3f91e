#include "server/shell/logging/log_writer.h"

#include <pthread.h>
#include <signal.h>
#include <spdlog/async_logger.h>
#include <spdlog/details/null_mutex.h>
#include <spdlog/details/thread_pool.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/syslog_sink.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <string>
#include <utility>

#include "base/standard_error.h"
#include "base/text.h"

namespace kvorum::server {

namespace {

// "2026-11-21 10:00:00.123 4711 info text". On a terminal, what is between %^ and %$ has a color.
constexpr const char* kLogPattern = "%Y-%m-%d %H:%M:%S.%e %P %^%l%$ %v";
// How long to wait before a failed write is tried again: the disk is full, or a pipe has no reader.
constexpr std::chrono::seconds kRetryInterval{1};
// Lines that are queued together are written together, about so many bytes at a time.
constexpr size_t kLogWriteBytes = 64 * 1024;

spdlog::level::level_enum spdlog_level(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return spdlog::level::debug;
    case LogLevel::kInfo:
      return spdlog::level::info;
    case LogLevel::kWarning:
      return spdlog::level::warn;
    case LogLevel::kError:
      break;
  }
  return spdlog::level::err;
}

std::string_view color_of(spdlog::level::level_enum level) {
  if (level == spdlog::level::debug) return "\033[36m";
  if (level == spdlog::level::info) return "\033[32m";
  return level == spdlog::level::warn ? "\033[33m\033[1m" : "\033[31m\033[1m";
}

int syslog_facility(const std::string& name) {
  return name == "user" ? LOG_USER : LOG_LOCAL0 + (name.back() - '0') * (LOG_LOCAL1 - LOG_LOCAL0);
}

}  // namespace

// Passes the lines on to syslog, if that is wanted.
class SyslogCopy {
 public:
  // Any thread; never waits for syslog.
  void configure(std::optional<SyslogName> name);
  // The log's thread.
  void write(const spdlog::details::log_msg& message);

 private:
  std::mutex mutex_;
  std::optional<SyslogName> wanted_;  // guarded by mutex_
  std::optional<SyslogName> opened_;
  std::unique_ptr<spdlog::sinks::sink> sink_;
};

void SyslogCopy::configure(std::optional<SyslogName> name) {
  const std::lock_guard lock(mutex_);
  wanted_ = std::move(name);
}

void SyslogCopy::write(const spdlog::details::log_msg& message) {
  std::unique_lock lock(mutex_);
  const bool changed = std::exchange(opened_, wanted_) != wanted_;
  lock.unlock();
  if (changed) sink_.reset();  // first, as it closes the process's one connection to syslog
  if (!opened_.has_value()) return;
  if (sink_ == nullptr) {
    sink_ = std::make_unique<spdlog::sinks::syslog_sink_st>(
        opened_->ident, LOG_PID, syslog_facility(opened_->facility), /*enable_formatting=*/false);
  }
  sink_->log(message);
}

// Writes to a LogFile on spdlog's thread. spdlog's own sinks do not serve here: they lose the lines
// that a full disk refuses, close the old file before the new one is open, and write through stdio,
// whose buffers exit() would wait for.
class LogWriter::Sink final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  explicit Sink(LogFile::Settings settings)
      : colored_(settings.path.empty() && isatty(STDOUT_FILENO) != 0), file_(std::move(settings)) {}

  // Before the thread starts.
  absl::Status open() { return file_.open(); }
  std::shared_ptr<spdlog::details::thread_pool> start_thread(const LogWriter* writer);

  // Any thread, before it queues a message. spdlog's flush() only queues one more message and does
  // not wait, so drain() compares counters.
  void expect_message() { ++queued_; }
  bool idle() const { return finished_ >= queued_; }
  bool failing() const { return failing_; }
  uint64_t dropped() const { return pool_->overrun_counter(); }
  // Any thread. True if the thread sleeps, and needs a message to notice the request.
  bool request_reopen();
  SyslogCopy& syslog_copy() { return syslog_; }

 private:
  void sink_it_(const spdlog::details::log_msg& message) override;
  void flush_() override;
  void begin_message(spdlog::log_clock::time_point time);
  void add(const spdlog::details::log_msg& message);
  void log_own_line(LogLevel level, const std::string& text);
  bool reopen_if_requested();
  void write_lines();

  const bool colored_;
  SyslogCopy syslog_;
  std::shared_ptr<spdlog::details::thread_pool> pool_;

  // Used by spdlog's thread only.
  LogFile file_;
  std::string lines_;  // formatted, not written yet
  spdlog::log_clock::time_point newest_time_;
  uint64_t taken_ = 0;             // messages that have come out of the queue
  uint64_t reported_dropped_ = 0;  // messages that never will

  std::atomic<uint64_t> queued_ = 0;
  std::atomic<uint64_t> finished_ = 0;  // of those: written or reported as dropped
  std::atomic<bool> failing_ = false;
  std::atomic<bool> reopen_ = false;
  std::mutex reopen_mutex_;  // held to set reopen_, and to see it unset before the thread sleeps
  std::condition_variable reopen_requested_;
};

std::shared_ptr<spdlog::details::thread_pool> LogWriter::Sink::start_thread(
    const LogWriter* writer) {
  // Signals are handled by the main thread.
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  // The thread keeps a pointer to the writer, so that leak checkers see it as in use.
  pool_ = std::make_shared<spdlog::details::thread_pool>(kMaxQueuedLines, 1, [kept = writer] {
    static_cast<void>(kept);
    pthread_setname_np(pthread_self(), "kvorum-log");
  });
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return pool_;
}

bool LogWriter::Sink::request_reopen() {
  const std::lock_guard lock(reopen_mutex_);
  reopen_ = true;
  reopen_requested_.notify_one();
  return idle();
}

void LogWriter::Sink::sink_it_(const spdlog::details::log_msg& message) {
  begin_message(message.time);
  add(message);
  if (lines_.size() >= kLogWriteBytes || pool_->queue_size() == 0) write_lines();
}

void LogWriter::Sink::flush_() {
  begin_message(spdlog::log_clock::now());
  write_lines();
}

void LogWriter::Sink::begin_message(spdlog::log_clock::time_point time) {
  ++taken_;
  newest_time_ = time;
  if (const uint64_t missing = dropped() - reported_dropped_; missing > 0) {
    reported_dropped_ += missing;
    log_own_line(LogLevel::kWarning,
                 base::concat(missing,
                              " lines of this log are missing here: it could not be "
                              "written as fast as they came"));
  }
  reopen_if_requested();
}

void LogWriter::Sink::add(const spdlog::details::log_msg& message) {
  syslog_.write(message);
  spdlog::memory_buf_t line;
  formatter_->format(message, line);
  const size_t begin = lines_.size();
  lines_.append(line.data(), line.size());
  if (!colored_) return;
  lines_.insert(begin + message.color_range_end, "\033[m");
  lines_.insert(begin + message.color_range_start, color_of(message.level));
}

// Not through the queue, where it could be dropped.
void LogWriter::Sink::log_own_line(LogLevel level, const std::string& text) {
  add(spdlog::details::log_msg(newest_time_, {}, "", spdlog_level(level), text));
}

// True if there is a new file now.
bool LogWriter::Sink::reopen_if_requested() {
  if (!reopen_.exchange(false)) return false;
  const absl::Status status = file_.open();
  newest_time_ = spdlog::log_clock::now();
  if (status.ok()) {
    log_own_line(LogLevel::kInfo, "the log file was reopened");
  } else {
    log_own_line(LogLevel::kError,
                 base::concat("cannot reopen log-file, so logging continues in the old file: ",
                              status.message()));
  }
  return status.ok();
}

void LogWriter::Sink::write_lines() {
  for (size_t done = 0;;) {
    // If the old file ends in the middle of a line, that line is written again in the new file.
    if (reopen_if_requested()) done = std::string_view(lines_).substr(0, done).rfind('\n') + 1;
    if (done < lines_.size()) {
      const ssize_t written = file_.write(std::string_view(lines_).substr(done));
      failing_ = written < 0 && errno != EINTR;
      done += static_cast<size_t>(std::max<ssize_t>(written, 0));
    }
    std::unique_lock lock(reopen_mutex_);
    if (failing_) {
      reopen_requested_.wait_for(lock, kRetryInterval, [this] { return reopen_.load(); });
    } else if (done == lines_.size() && !reopen_) {
      lines_.clear();
      finished_ = taken_ + reported_dropped_;
      return;
    }
  }
}

absl::Status LogWriter::start(LogFile::Settings settings, LogWriter*& writer) {
  auto sink = std::make_shared<Sink>(std::move(settings));
  if (absl::Status status = sink->open(); !status.ok()) return status;
  writer = new LogWriter(std::move(sink));
  return absl::OkStatus();
}

LogWriter::LogWriter(std::shared_ptr<Sink> sink)
    : sink_(std::move(sink)),
      logger_(std::make_shared<spdlog::async_logger>(
          "", sink_, sink_->start_thread(this), spdlog::async_overflow_policy::overrun_oldest)) {
  logger_->set_pattern(kLogPattern);
  // Every message that the sink expects has to reach the queue.
  logger_->set_level(spdlog::level::trace);
  // spdlog's own handler would wait if nobody reads standard error.
  logger_->set_error_handler(
      [](const std::string& error) { base::write_standard_error(error + "\n"); });
}

void LogWriter::write(LogLevel level, std::string_view text) {
  sink_->expect_message();
  // This overload takes no format string: braces in the text are text.
  logger_->log(spdlog_level(level), spdlog::string_view_t(text.data(), text.size()));
}

void LogWriter::reopen() {
  // Not if the thread is busy: in a full queue the message would take the place of a line.
  if (!sink_->request_reopen()) return;
  sink_->expect_message();
  logger_->flush();
}

void LogWriter::copy_to_syslog(std::optional<SyslogName> name) {
  sink_->syslog_copy().configure(std::move(name));
}

bool LogWriter::drain(int timeout_ms) const {
  for (int waited_ms = 0; !sink_->idle() && !sink_->failing() && waited_ms < timeout_ms;
       ++waited_ms) {
    const timespec millisecond = {0, 1'000'000};
    nanosleep(&millisecond, nullptr);
  }
  return sink_->idle();
}

uint64_t LogWriter::dropped() const { return sink_->dropped(); }

}  // namespace kvorum::server
