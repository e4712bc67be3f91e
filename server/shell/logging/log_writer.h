// The process' log as an asynchronous logger of spdlog: any thread queues lines, and spdlog's
// thread formats and writes them, so that nobody waits for a pipe that is not read or for a full
// disk. When the queue is full its oldest lines are dropped, and one line in their place says how
// many.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "server/engine/host/host.h"
#include "server/shell/logging/log_file.h"

namespace spdlog {
class logger;
}  // namespace spdlog

namespace kvorum::server {

struct SyslogName {
  std::string ident, facility;  // as the options have them
  bool operator==(const SyslogName&) const = default;
};

class LogWriter {
 public:
  // spdlog allocates the whole queue at the start, about 400 bytes for each line.
  static constexpr size_t kMaxQueuedLines = 4096;

  // Opens the log and starts the thread. A writer lives as long as the process: the destructor of
  // spdlog's thread pool waits for the thread, and so for ever if nobody reads the pipe.
  static absl::Status start(LogFile::Settings settings, LogWriter*& writer);

  // Any thread; never waits. `text` is written as it is, after the time, process id and level.
  void write(LogLevel level, std::string_view text);
  // Any thread: reopens the file before the next line is written, and logs that.
  void reopen();
  // Any thread: lines go to syslog too, or with nullopt no longer.
  void copy_to_syslog(std::optional<SyslogName> name);
  // Waits until everything is written. False if that takes longer than `timeout_ms`, or if writing
  // fails. Async-signal-safe.
  bool drain(int timeout_ms) const;
  // Lines dropped since the start. Any thread.
  uint64_t dropped() const;

 private:
  class Sink;

  explicit LogWriter(std::shared_ptr<Sink> sink);
  ~LogWriter() = default;

  const std::shared_ptr<Sink> sink_;
  const std::shared_ptr<spdlog::logger> logger_;
};

}  // namespace kvorum::server
