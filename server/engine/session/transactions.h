// The index of watched keys, and what ends a transaction. The commands are in
// commands/transaction/. Belongs to the loop.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

class Session;

// What MULTI may queue: a record holds the whole transaction.
inline constexpr size_t kMaxTransactionBytes = size_t{1} << 30;
// Commands and arguments: one message takes them to the leader.
inline constexpr size_t kMaxTransactionFields = 16'000'000;

class Transactions {
 public:
  void watch(Session& session, int database, std::string_view key);
  // Forgets the session's keys and its touched mark.
  void unwatch(Session& session);
  // Forgets MULTI's state and what was watched: DISCARD, EXEC, RESET, disconnect.
  void discard(Session& session);
  // Marks every session that watches any key.
  void touch_all();
  // Marks every session that watches a key the effect changes. Call before the effect is applied.
  void touch(const storage::Effect& effect, const storage::Keyspace& keyspace) {
    if (effects_wanted_) touch_watched(effect, keyspace);
  }
  // touch() shows each effect to the observer, too; null: to nobody.
  using Observer = std::function<void(const storage::Effect&)>;
  void observe(Observer observer);

  // Between these two, roll_back() removes the marks that touch() has made since the first.
  void begin_attempt() { touched_in_attempt_.emplace(); }
  void end_attempt() { touched_in_attempt_.reset(); }
  void roll_back();

 private:
  using WatchedKey = std::pair<int, std::string>;  // database, key
  void touch_watched(const storage::Effect& effect, const storage::Keyspace& keyspace);
  void mark(Session& session);
  void touch_key(int database, std::string_view key);
  template <class Predicate>
  void touch_where(const Predicate& changes);

  absl::flat_hash_map<WatchedKey, std::vector<Session*>> watchers_;
  std::optional<std::vector<Session*>> touched_in_attempt_;
  Observer observer_;
  bool effects_wanted_ = false;  // there is a watcher or an observer
};

}  // namespace kvorum::server
