// The part of Host that only asks the operating system: clocks, randomness, the log, the allocator.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "server/engine/host/host.h"
#include "server/shell/process/cycle_clock.h"

namespace kvorum::server {

class SystemHost : public Host {
 public:
  int64_t wall_us() final;
  int64_t monotonic_us() final;
  int64_t rough_monotonic_us() final;
  int64_t stopwatch_us() final;
  uint64_t random() final;
  std::array<uint8_t, 16> kernel_boot() final;
  std::string machine_name() final;
  uint64_t (*lane_clock_us())() final;
  void log(LogLevel level, std::string_view message) final;
  Allocator* allocator() final;
  void release_free_memory(bool may_wait) final;
  std::string allocator_report() final;

 private:
  CycleClock cycle_clock_;
};

// True if standard input, output or error is a terminal that has been closed.
bool terminal_closed();

}  // namespace kvorum::server
