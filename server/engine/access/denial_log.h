// What ACL LOG shows: the newest denied commands and logins of this node's clients. Belongs to the
// loop.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "server/engine/access/account.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

struct DeniedAttempt {
  // The numbers are sent between nodes.
  enum class Place : uint8_t { kTopLevel = 0, kTransaction = 1, kScript = 2 };

  Denial::Reason reason = Denial::Reason::kCommand;
  Place place = Place::kTopLevel;
  std::string object, user;

  bool operator==(const DeniedAttempt&) const = default;
};

// The encoding in which the leader reports a denial to the node that forwarded the command.
[[nodiscard]] std::string pack_denied_attempt(const DeniedAttempt& attempt);
[[nodiscard]] std::optional<DeniedAttempt> unpack_denied_attempt(std::string_view bytes);

class DenialLog {
 public:
  // Limit on a logged key or name, as even unauthenticated clients can add entries.
  static constexpr size_t kMaxTextBytes = 1024;

  struct Entry {
    DeniedAttempt attempt;
    std::string client;  // its line of CLIENT LIST, at the newest attempt
    uint64_t id = 0;
    uint64_t count = 0;
    int64_t created_ms = 0, updated_ms = 0;  // Unix time
  };

  explicit DenialLog(const Options& options) : options_(options) {}

  // A repeat of one of the ten newest entries within a minute is counted in that entry.
  void add(DeniedAttempt attempt, std::string client, int64_t now_ms);
  [[nodiscard]] const std::deque<Entry>& entries() const { return entries_; }  // newest first
  void clear() { entries_.clear(); }

 private:
  const Options& options_;
  std::deque<Entry> entries_;
  uint64_t next_id_ = 0;
};

}  // namespace kvorum::server
