// One use of a key, as a node reports it to the others (key_usage.h).
#pragma once

#include <cstddef>
#include <cstdint>

#include "storage/values/placement.h"

namespace kvorum::server {

// The most keys in one report.
inline constexpr size_t kMaxUsedKeys = 2048;

struct UsedKey {
  // Stands for the key's name, which may be long. A key with the same prefix counts as used too.
  storage::HashPrefix prefix = 0;
  uint16_t database = 0;
  // Only with an LFU policy:
  uint8_t frequency = 0;  // after the use
  bool raised = false;    // by this use
};

}  // namespace kvorum::server
