// How many warnings, errors and alarms the process has logged. Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <string_view>

#include "server/engine/host/host.h"

namespace kvorum::server {

struct LogCounts {
  std::atomic<uint64_t> warnings = 0, errors = 0;
  std::atomic<uint64_t> alarms = 0;  // errors that begin with ALARM

  void count(LogLevel level, std::string_view message) {
    if (level == LogLevel::kWarning) ++warnings;
    if (level == LogLevel::kError) ++errors;
    if (level == LogLevel::kError && message.starts_with("ALARM")) ++alarms;
  }
};

inline LogCounts log_counts;

}  // namespace kvorum::server
