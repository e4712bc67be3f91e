// The arguments of XREAD and XREADGROUP, and how both wait. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "server/commands/stream/access.h"

namespace kvorum::server {

struct StreamReadRequest {
  bool grouped = false;  // XREADGROUP
  bool woken = false;    // it has waited, and runs again
  bool has_group = false;
  std::string_view group;
  std::string_view consumer;
  bool acknowledges = true;
  uint64_t count = UINT64_MAX;      // of each stream
  uint64_t max_count = UINT64_MAX;  // of all streams together
  int64_t timeout_ms = -1;          // -1: it does not wait; 0: for ever
  std::optional<uint64_t> claim_idle_ms;
  resp::Arguments keys;
  // For each key, the ID after which to read. kMaxStreamId also stands for `>`.
  absl::InlinedVector<StreamId, 4> after;
};

// False after replying with an error. If true and `grouped`, all streams and their groups exist.
[[nodiscard]] bool read_stream_request(CommandContext& context, bool grouped,
                                       StreamReadRequest& request);
// No stream had anything: waits, or answers nil.
void wait_for_entries(CommandContext& context, const StreamReadRequest& request);

}  // namespace kvorum::server
