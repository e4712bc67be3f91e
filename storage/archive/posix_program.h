// Runs another program to its end, without a shell. Safe in a process with threads: the child gets
// only three descriptors, and default signal handling. Blocks; any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace kvorum::storage {

struct ProgramCall {
  std::vector<std::string> arguments;    // the first is the program, which is looked up in PATH
  std::vector<std::string> environment;  // NAME=value, on top of this process's
  // This process's variables that begin with one of these are not passed on.
  std::span<const std::string_view> withheld;
  // Standard input is a regular file: the one at `input_path`, or else one with `input`.
  std::string_view input;
  std::string input_path;
  // Gets standard output as it comes; an error ends the program. Null: the output is dropped.
  std::function<absl::Status(std::string_view)> output;
  // Judges each line of standard error. Only kMessage is kept. Null: all are that.
  enum class Line : uint8_t { kMessage, kProgress, kNoProgress };
  std::function<Line(std::string_view)> judge;
  // For the time without output or progress.
  uint64_t limit_ms = 0;
  std::function<void(uint64_t silent_ms)> waits;  // every few seconds of that time; may be null
};

struct ProgramEnd {
  int exit_code = 0;   // 128 + n after signal n
  std::string errors;  // the last few KiB of standard error
};

// On an error the program gets SIGTERM, and a few seconds to clean up. kFailedPrecondition: it
// cannot be started. kCancelled and kDeadlineExceeded. No message has any argument but the first.
[[nodiscard]] absl::StatusOr<ProgramEnd> run_program(const ProgramCall& call,
                                                     const std::atomic<bool>& cancelled);

// For the pauses between a program's runs.
[[nodiscard]] uint64_t monotonic_ms();
void sleep_unless_cancelled(uint64_t ms, const std::atomic<bool>& cancelled);

}  // namespace kvorum::storage
