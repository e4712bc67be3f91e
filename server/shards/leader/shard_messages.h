// What the leaders of two shards tell each other. docs/internals/shard-protocol.md has the bytes.
// Pure, any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "server/engine/session/message_id.h"
#include "storage/shards/shard_map.h"

namespace kvorum::server::shard_link {

// Of a later build. It is ignored.
struct Unknown {};

// Sent on connecting, and when it has news about the sender.
struct Status {
  // Zeros without a map.
  [[nodiscard]] storage::RandomId deployment() const {
    return map.has_value() ? map->deployment : storage::RandomId();
  }
  [[nodiscard]] bool serves_in(const storage::RandomId& id) const {
    return map.has_value() && map->deployment == id && map->stage == storage::ShardStage::kServing;
  }

  storage::Shard sender;
  std::optional<storage::ShardMap> map;  // durable; unless it is stopped, `self` is the sender
};

// For SHARD LIST.
struct Figures {
  uint64_t keys = 0, memory_bytes = 0;
  bool operator==(const Figures&) const = default;
};

// Asks the receiver to become a shard of `map`. Its Status shows when it has.
struct Offer {
  uint64_t number = 0;
  bool only_check = false;
  storage::RandomId
      replaces{};  // the receiver's deployment; if it has another one, it does not answer
  storage::ShardMap map;
};

// Gets its Answer once the receiver's last Status has all changes that it has made so far.
struct Question {
  uint64_t number = 0;
};

struct Answer {
  uint64_t number = 0;
  std::string obstacle;  // empty: none
};

struct Published {
  std::string channel, text;
  MessageId id;
};

// The index is the first byte of the encoding.
using Message = std::variant<Unknown, Status, Figures, Offer, Answer, Published, Question>;

[[nodiscard]] std::string encode(const Message& message);
// nullopt: malformed. Bytes after the known fields are ignored.
[[nodiscard]] std::optional<Message> decode(std::string_view bytes);

}  // namespace kvorum::server::shard_link
