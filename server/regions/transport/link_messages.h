// What two regions tell each other over a channel. docs/internals/region-protocol.md has the bytes.
// Pure, any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "storage/regions/region_state.h"

namespace kvorum::server::link {

// The flow-control window: bytes in flight or queued at the receiver. One message may exceed it.
inline constexpr uint64_t kWindowBytes = uint64_t{16} << 20;

// The first message of each side.
struct Hello {
  uint32_t version = 0;
  storage::RandomId federation{};
  storage::RegionId id{0};  // 0: the sender wants to join
  std::string name = {};
  storage::RandomId incarnation{};
  storage::Term term{0};  // of the sender's leadership
  uint64_t lot = 0;       // random; decides which of two links stays
  bool has_users = false;
  // Only a joiner says so, since version 17. So false does not prove that it has one.
  bool lacks_requirepass = false;
};

// The last message before the sender closes the link.
struct Refusal {
  enum class Cause : uint8_t {
    kOther = 0,
    kNotYet = 1,      // nothing is wrong: try again soon
    kRemoved = 2,     // the receiving region was removed
    kRolledBack = 3,  // the receiver has lost records that it had committed
  };
  Cause cause = Cause::kOther;
  std::string text = {};
};

// Asks for all records that `has` lacks. Records in flight for an earlier `epoch` are dropped.
struct Start {
  uint64_t epoch = 0;
  storage::VersionVector has = {};
  std::vector<storage::RegionId> direct = {};  // regions that the sender has its own links to
};

struct Records {
  // The first byte of each entry.
  static constexpr char kRecord = 1;
  static constexpr char kWait = 2;  // a version vector that the receiver must reach first

  uint64_t epoch = 0;
  storage::Hlc newest{0};  // no record has a higher stamp
  bool behind = false;     // the sender has more that it could not send yet
  std::string_view entries = {};
};

struct Clocks {
  int64_t own_ms = 0;     // what the sender's cluster shows
  int64_t agreed_ms = 0;  // the time that the sender is sure of; 0: none
};

struct Status {
  storage::VersionVector committed = {};
  storage::VersionVector shown = {};  // the part that clients see; used for quorums
  uint64_t taken_bytes = 0;  // bytes consumed so far of Records::entries and CopyPart::effects
  Clocks clocks = {};
  // Read quorums: the sender's newest round, and the receiver's that `shown` answers.
  uint64_t asks = 0, answers = 0;
};

struct CopyPart {
  std::string_view effects;
};

struct CopyEnd {
  storage::Hlc cut{0};
  storage::RegionTable table = {};
  storage::RegionProgress progress = {};
  storage::RegionMark mark = {};
};

// Digests of idle keys, compared once the receiver shows `has`. The answer lists those that differ.
struct Check {
  struct Key {
    int database = 0;
    std::string name;
    uint64_t digest = 0;
    bool operator==(const Key&) const = default;
  };
  bool is_answer = false;
  storage::VersionVector has = {};
  std::vector<Key> keys = {};
};

// From one region to all others (links/notices.h).
struct Notice {
  struct Use {
    int database = 0;
    uint8_t frequency = 0;  // these two as in UsedKey
    bool raised = false;
    std::string_view key;
  };
  storage::RegionId origin{0};
  storage::Term term{0};
  uint64_t number = 0;                          // rises within a term
  std::vector<storage::RegionId> reached = {};  // regions that the notice was already sent to
  uint32_t version = 0;
  uint64_t limit_bytes = 0;  // the origin evicts above this size; 0: never
  bool ranks_by_use = false;
  std::vector<Use> uses = {};
};

using Message =
    std::variant<Hello, Refusal, Start, Records, Status, CopyPart, CopyEnd, Check, Notice>;

[[nodiscard]] std::string encode(const Message& message);
// Views in the result point into `bytes`. nullopt: the message is malformed.
[[nodiscard]] std::optional<Message> decode(std::string_view bytes);

}  // namespace kvorum::server::link
