// Turns a key of the past into the arguments of RESTORE, and decides about what has expired since.
// Pure, any thread.
#pragma once

#include <cstdint>
#include <string>

#include "storage/keyspace/entry.h"

namespace kvorum::tools {

struct ExpiryRule {
  storage::ExpiryMs moment_ms = 0;  // what had expired by then is never recovered
  storage::ExpiryMs now_ms = 0;
  bool keep_expired = false;  // what has expired between the two loses its expiry
};

struct KeyPayload {
  std::string bytes;                // as of DUMP
  storage::ExpiryMs expiry_ms = 0;  // 0: none
  uint64_t expired_fields = 0;      // of a hash, since the moment
};

// True also for a hash whose fields have all expired.
[[nodiscard]] bool has_expired(const storage::Entry& entry, storage::ExpiryMs time_ms);
// REQUIRES: the rule leaves something of the key.
[[nodiscard]] KeyPayload key_payload(const storage::Entry& entry, uint64_t hash_seed,
                                     const ExpiryRule& rule);

}  // namespace kvorum::tools
