// What a shard's leader leaves to the next one: the published messages that other shards have not
// confirmed. docs/internals/shard-protocol.md has the bytes. Pure, any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/disk/types.h"
#include "storage/shards/shard_map.h"

namespace kvorum::server {

// In the system database.
inline constexpr std::string_view kUnconfirmedMessagesKey = "shards-messages";

struct UnconfirmedMessages {
  struct Receiver {
    storage::ShardId shard{};
    bool lacks_earlier = false;  // it may have missed messages from before `messages`
    uint64_t confirmed = 0;      // how many of `messages`
  };

  storage::Term term{0};
  int64_t unix_ms = 0;
  std::vector<Receiver> receivers = {};
  std::vector<std::string> messages = {};  // encoded shard_link::Published; empty: it is lost
  std::vector<int64_t> ages_us = {};       // of `messages`; a missing one is 0
};

[[nodiscard]] std::string encode_unconfirmed(const UnconfirmedMessages& unconfirmed);
// nullopt: empty or malformed.
[[nodiscard]] std::optional<UnconfirmedMessages> decode_unconfirmed(std::string_view bytes);

}  // namespace kvorum::server
