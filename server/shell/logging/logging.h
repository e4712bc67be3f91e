// The process' log, on standard output or in a file that may rotate. Logging never blocks. There is
// no log before open_log(); after it, write_log(), reopen_log() and dropped_log_lines() may be
// called from any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "server/engine/host/host.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

// The error says which file cannot be opened.
absl::Status open_log(const Options& options);
// Applies the level and the options of syslog. REQUIRES: the log is open.
void follow_log_options(const Options& options);

// Escapes control bytes and shortens very long messages: a message may contain what a client sent.
void write_log(LogLevel level, std::string_view message);
// The same as info, however long it is and whatever the log's level.
void write_log_at_any_level(std::string_view message);
// The file was moved away: opens a new one of the same name.
void reopen_log();
// Lines dropped because they could not be written in time.
uint64_t dropped_log_lines();
// Before the process ends: waits for at most a second until the log is written.
void drain_log();

// Exposed for its test.
std::string printable(std::string_view message);

}  // namespace kvorum::server
