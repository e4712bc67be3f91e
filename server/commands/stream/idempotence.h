// Detects a repeated XADD by its token (Redis's "idempotent ID"), which the stream keeps for a
// time. An expired token counts as absent, and later XADDs remove it. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "server/commands/stream/access.h"

namespace kvorum::server {

class StreamTokens {
 public:
  // `stream` may be null, and must not change while this is used.
  StreamTokens(const CommandContext& context, const Stream* stream);

  // The stream's settings and counters, or the defaults from the options if it has none.
  [[nodiscard]] const storage::StreamIdempotence& state() const { return state_; }
  [[nodiscard]] uint64_t count() const;
  [[nodiscard]] uint64_t count_producers() const;
  // The entry that has this token.
  [[nodiscard]] std::optional<StreamId> find(std::string_view producer,
                                             std::string_view token) const;

  // Removes a few expired tokens. Call it before add().
  void take_some_expired(StreamEdit& edit) const;
  // Also removes the producer's oldest token if the producer is at its limit.
  void add(const storage::StreamToken& token, StreamEdit& edit) const;
  void count_duplicate(StreamEdit& edit) const;

 private:
  const Stream* const stream_;
  storage::StreamIdempotence state_;
  StreamId first_kept_;  // tokens of earlier entries have expired
};

// False after replying with an error.
[[nodiscard]] bool check_token_size(CommandContext& context, std::string_view producer,
                                    std::string_view token);

}  // namespace kvorum::server
