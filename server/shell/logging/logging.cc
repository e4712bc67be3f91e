#include "server/shell/logging/logging.h"

#include <signal.h>

#include <atomic>

#include "server/shell/logging/log_counts.h"
#include "server/shell/logging/log_writer.h"

namespace kvorum::server {

namespace {

constexpr size_t kLongestMessageBytes = 1024;
constexpr int kDrainMs = 1000;
// How long a crashing process waits for its log to be written.
constexpr int kAbortDrainMs = 200;

LogWriter* writer = nullptr;
std::atomic<LogLevel> least_level = LogLevel::kInfo;

// When a CHECK fails, the last lines before it explain why: they are written before the process
// aborts.
void write_before_abort() {
  struct sigaction action {};
  action.sa_handler = [](int) { writer->drain(kAbortDrainMs); };
  action.sa_flags = static_cast<int>(SA_RESETHAND);
  sigaction(SIGABRT, &action, nullptr);
}

}  // namespace

absl::Status open_log(const Options& options) {
  absl::Status status = LogWriter::start(
      {options.log_file, options.log_rotate_size, options.log_rotate_files}, writer);
  if (!status.ok()) return status;
  write_before_abort();
  follow_log_options(options);
  return status;
}

void follow_log_options(const Options& options) {
  const SyslogName name{options.syslog_ident, options.syslog_facility};
  writer->copy_to_syslog(options.syslog_enabled ? std::optional(name) : std::nullopt);
  const std::string_view level = options.log_level;
  // "verbose", "notice" and "nothing" are Redis' names.
  least_level = level == "debug" || level == "verbose" ? LogLevel::kDebug
                : level == "info" || level == "notice" ? LogLevel::kInfo
                : level == "warning"                   ? LogLevel::kWarning
                                                       : LogLevel::kError;
}

std::string printable(std::string_view message) {
  std::string text;
  for (const char c : message.substr(0, kLongestMessageBytes)) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= 0x20 && byte != 0x7f) {
      text += c;
      continue;
    }
    constexpr std::string_view kDigits = "0123456789abcdef";
    text += "\\x";
    text += kDigits[byte >> 4];
    text += kDigits[byte & 15];
  }
  if (message.size() > kLongestMessageBytes) text += "…";
  return text;
}

void write_log(LogLevel level, std::string_view message) {
  log_counts.count(level, message);
  if (writer != nullptr && level >= least_level) writer->write(level, printable(message));
}

void write_log_at_any_level(std::string_view message) {
  if (writer == nullptr) return;
  std::string line;
  for (size_t at = 0; at < message.size(); at += kLongestMessageBytes) {
    line += printable(message.substr(at, kLongestMessageBytes));
  }
  writer->write(LogLevel::kInfo, line);
}

void reopen_log() { writer->reopen(); }

uint64_t dropped_log_lines() { return writer == nullptr ? 0 : writer->dropped(); }

void drain_log() {
  if (writer != nullptr) writer->drain(kDrainMs);
}

}  // namespace kvorum::server
