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

// How the leader reports one to the client's node.
[[nodiscard]] std::string pack_denied_attempt(const DeniedAttempt& attempt);
[[nodiscard]] std::optional<DeniedAttempt> unpack_denied_attempt(std::string_view bytes);

class DenialLog {
 public:
  // Of a key or a name. Anybody who can connect can fill the log.
  static constexpr size_t kMaxTextBytes = 1024;

  struct Entry {
    DeniedAttempt attempt;
    std::string client;  // its line of CLIENT LIST, at the newest attempt
    uint64_t id = 0;
    uint64_t count = 0;
    int64_t created_ms = 0, updated_ms = 0;  // Unix time
  };

  explicit DenialLog(const Options& options) : options_(options) {}

  // An attempt like one of the last minute only adds to its count.
  void add(DeniedAttempt attempt, std::string client, int64_t now_ms);
  [[nodiscard]] const std::deque<Entry>& entries() const { return entries_; }  // newest first
  void clear() { entries_.clear(); }

 private:
  const Options& options_;
  std::deque<Entry> entries_;
  uint64_t next_id_ = 0;
};

}  // namespace kvorum::server
