// One measurement of HOTKEYS: the time and the bytes of the commands that this node executes, by
// key. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>

#include "server/engine/command/command.h"
#include "server/engine/stats/heavy_keys.h"

namespace kvorum::server {

struct HotKeys {
  // Monotonic time, and the process's processor time.
  struct Clocks {
    int64_t elapsed_us = 0;
    double user_seconds = 0, system_seconds = 0;
  };

  // Counts a finished command. A transaction counts per command, a script by its declared keys.
  void add(const CommandContext& context, uint64_t duration_us, uint64_t reply_bytes);
  // Updates `end` while the measurement is active, and stops it after duration_s.
  void look_at(const Clocks& now);

  // --- What HOTKEYS START has asked for.
  bool by_time = false, by_bytes = false;
  size_t shown_keys = 10;
  int64_t duration_s = 0;  // 0: until it is stopped
  uint64_t sample_ratio = 1;

  bool active = true;
  int64_t begin_unix_ms = 0;
  Clocks begin, end;
  uint64_t all_us = 0, all_bytes = 0;  // of all commands, sampled or not
  uint64_t sampled_bytes = 0;          // of the sampled commands that have keys
  uint64_t random_state = 0;
  HeavyKeys times, bytes;
};

}  // namespace kvorum::server
