// The index of watched keys, and what ends a transaction. The commands are in
// commands/transaction/. Belongs to the loop.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "server/engine/session/watches.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

class Session;

class Transactions {
 public:
  void watch(Session& session, int database, std::string_view key);
  // Forgets the session's keys and its touched mark.
  void unwatch(Session& session);
  // Forgets MULTI's state and what was watched: DISCARD, EXEC, RESET, disconnect.
  void discard(Session& session);
  std::span<Session* const> watchers_of(int database, std::string_view key) const;
  // Those that wait for their turn to watch the key, oldest first. Each waits at one key.
  std::span<Session* const> queue_at(int database, std::string_view key) const;
  void join_queue(Session& session, int database, std::string_view key);
  void leave_queue(Session& session);
  size_t watched_keys() const { return watchers_.size(); }
  // Marks every session that watches any key.
  void touch_all();
  // Marks every session that watches a key the effect changes. Call before the effect is applied.
  void touch(const storage::Effect& effect, const storage::Keyspace& keyspace) {
    if (!watchers_.empty()) touch_watched(effect, keyspace);
  }

  // Between these two, roll_back() removes the marks that touch() has made since the first.
  void begin_attempt() { touched_in_attempt_.emplace(); }
  void end_attempt() { touched_in_attempt_.reset(); }
  void roll_back();

 private:
  using WatchedKey = Watches::Key;
  void touch_watched(const storage::Effect& effect, const storage::Keyspace& keyspace);
  void mark(Session& session);
  void touch_key(int database, std::string_view key);
  template <class Predicate>
  void touch_where(const Predicate& changes);

  absl::flat_hash_map<WatchedKey, std::vector<Session*>> watchers_, queues_;
  std::optional<std::vector<Session*>> touched_in_attempt_;
};

}  // namespace kvorum::server
