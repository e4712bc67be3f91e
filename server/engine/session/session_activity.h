// What a session has done, for CLIENT LIST and the statistics (call_accounting.h).
#pragma once

#include <cstdint>

namespace kvorum::server {

struct Command;
struct CommandStatistics;

struct SessionActivity {
  int64_t created_us = 0;                        // monotonic
  int64_t last_interaction_us = 0;               // monotonic
  const Command* last_command = nullptr;         // not one inside a transaction or a script
  CommandStatistics* last_statistics = nullptr;  // the row of last_command
  uint64_t commands_processed = 0;
  bool uncounted_command = false;  // one waits, and is counted when that ends
  bool error_counted = false;      // the script's reply is the error of one of its commands
};

}  // namespace kvorum::server
