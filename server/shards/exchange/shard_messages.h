// What the leaders of two shards tell each other. docs/internals/shard-protocol.md has the bytes.
// Pure, any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "resp/reply_writer.h"
#include "server/engine/search/shard_parts.h"
#include "server/engine/session/message_id.h"
#include "server/shards/exchange/user_history.h"
#include "server/shards/state/shard_settings.h"
#include "storage/shards/eviction_scope.h"
#include "storage/shards/slot_moves.h"

namespace kvorum::server::shard_link {

// Of a later build. It is ignored.
struct Unknown {};

// Sent on connecting, and when it has news about the sender.
struct Status {
  [[nodiscard]] bool serves_in(const storage::RandomId& id) const {
    return map.has_value() && map->deployment == id && map->stage == storage::ShardStage::kServing;
  }

  storage::Shard sender;
  std::optional<storage::ShardMap> map;  // durable; unless it is stopped, `self` is the sender
};

// For SHARD LIST.
struct Figures {
  uint64_t keys = 0, memory_bytes = 0;
  // Of the copy that it sends.
  uint8_t copied_percent = 0;
  uint32_t seconds_left = 0;  // 0: not known
  SettingDigests settings = {};
  bool operator==(const Figures&) const = default;
};

// Asks the receiver to become a shard of `map`. Its Status shows when it has.
struct Offer {
  uint64_t number = 0;
  bool only_check = false;
  // The receiver's deployment. If it has another one, it does not answer.
  storage::RandomId replaces{};
  storage::ShardMap map;
  bool drops_keys = false;  // see storage::ListedCluster
};

// Gets its Answer once the receiver's last Status has all changes that it has made so far, and its
// nodes have the published messages that came before.
struct Question {
  uint64_t number = 0;
};

struct Answer {
  uint64_t number = 0;
  std::string obstacle;       // empty: none
  bool is_temporary = false;  // the obstacle may be gone in a moment
};

struct Published {
  std::string channel, text;
  MessageId id;
  // Not 0: it was held up, and is only for clients that have been subscribed for at least so long.
  int64_t delay_us = 0;
};
// Adds Published::delay_us to an encoded message that has none.
void append_delay(int64_t delay_us, std::string& published);

// Takes the place of published messages that the receiver may never get.
struct Missed {
  int64_t age_us = 0;  // the newest was published at least so long ago
};

// Of each queue of published messages: at the sender, on a link, and at the receiver.
inline constexpr size_t kMessageQueueBytes = size_t{32} << 20;

// --- One attempt at a move. All its messages take one link. `attempt`: see storage::ShardMap.

// What the receiver has to match, so that the slots work there as they did at the sender.
struct Needs {
  uint32_t version = 0;  // of the cluster
  int64_t time_ms = 0;
  int64_t delay_ms = 0;  // that the message may take
  std::vector<std::string> users = {}, libraries = {};
  // The users' rules and the libraries' digests. No rules: only names are compared.
  SettingValues rules = {}, digests = {};
  bool shortest_numbers = false;  // script-numbers
  storage::EvictionScope most_eviction = storage::EvictionScope::kAllKeys;
  uint64_t indexes = 0;  // OwnSettings::digest_of_indexes()
};

// Follows a Status that shows the attempt. The receiver answers when it is free.
struct MoveBegin {
  uint64_t attempt = 0;
  Needs needs;
};

struct MovePart {
  uint64_t attempt = 0;
  std::string effects;
};

// The sender has paused, and sent everything. The receiver's Status shows when it is ready.
struct MoveEnd {
  uint64_t attempt = 0;
  uint64_t keys = 0;
  Needs needs;
};

// The sender begins no part while so many bytes of effects are not confirmed.
inline constexpr uint64_t kMoveWindowBytes = 2 << 20;

struct MoveProgress {
  uint64_t attempt = 0;
  uint64_t durable_bytes = 0;  // of effects; 0: the copy may begin
};

struct MoveRefusal {
  uint64_t attempt = 0;
  storage::MoveFailure failure;
};

// One shard's part of a command for the whole deployment. It gets its Answer once the receiver's
// last Status shows the result. It may be repeated.
struct Order {
  // kWelcome ends a drain, or else is kAlign for a shard without slots.
  enum class Kind : uint8_t {
    kReport = 0,
    kMove = 1,
    kStop = 2,
    kBackUp = 3,
    kAlign = 4,
    kWelcome = 5,
    kAlignIndexes = 6,
  };
  struct Move {
    storage::ShardId receiver{};
    storage::SlotSet slots;
  };

  uint64_t number = 0;
  storage::RandomId deployment{};
  Kind kind = Kind::kReport;
  std::string path = {};  // for kBackUp
  std::vector<Move> moves = {};
  bool drains = false;          // for kMove
  ShardSettings settings = {};  // for kAlign and kWelcome
  // For those and kAlignIndexes: OwnSettings::read_indexes(). Empty from an older build.
  std::string indexes = {};
};

// The users that have changed in this deployment. It replaces the link's earlier one.
struct ChangedUsers {
  UserHistories histories = {};
  SettingValues rules = {};  // of those that exist
  bool operator==(const ChangedUsers&) const = default;
};

// --- A part of a search command (server/shards/search/). All its messages take one link, and
// `call` is its number at the asked leader.

// A client's command, with what the other shard has to know of that client.
struct PartCommand {
  std::vector<std::string> words;
  std::string user;
  resp::Protocol protocol = resp::Protocol::kResp2;
  bool no_touch = false;
  PartOptions options = {};
};

// Each but kEnd gets one reply, before which only kEnd may follow it.
struct PartRequest {
  enum class Kind : uint8_t {
    kRun = 0,
    kNextPage = 1,
    kEnd = 2,
    kLock = 3,  // is answered when all earlier calls of this kind have ended
  };

  uint64_t call = 0;
  Kind kind = Kind::kRun;
  PartCommand command = {};  // for kRun
};

// A long reply comes in pieces, so that other messages can pass it. Each has all fields.
struct PartReply {
  uint64_t call = 0;
  PartOutcome outcome = PartOutcome::kLastPage;
  // Of the moment when the command ran.
  std::vector<storage::SlotRange> slots = {};
  uint64_t digest = 0;     // search::SettingDigests::of_index()
  std::string bytes = {};  // RESP
  bool has_more_pieces = false;
};

// The index is the first byte of the encoding.
using Message = std::variant<Unknown, Status, Figures, Offer, Answer, Published, Question,
                             MoveBegin, MovePart, MoveEnd, MoveProgress, MoveRefusal, Order,
                             ChangedUsers, Missed, PartRequest, PartReply>;

[[nodiscard]] std::string encode(const Message& message);
// nullopt: malformed. Bytes after the known fields are ignored.
[[nodiscard]] std::optional<Message> decode(std::string_view bytes);

}  // namespace kvorum::server::shard_link
