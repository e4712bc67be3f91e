// The index of watched keys, and what ends a transaction. The commands are in
// commands/transaction/. Belongs to the loop.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "server/engine/session/watch_set.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

class Session;

class Transactions {
 public:
  struct Watcher {
    WatchSet* set;
    size_t number;  // of the key in that set
  };

  // A WATCH begins. Returns the set to which it adds its keys.
  WatchSet& begin_watch(Session& session);
  // The session watches this set from now on, and no longer its own. Null: nothing.
  void replace_watches(Session& session, std::shared_ptr<WatchSet> set);
  void unwatch(Session& session) { replace_watches(session, nullptr); }
  // Forgets MULTI's state and what was watched: DISCARD, EXEC, RESET, disconnect.
  void discard(Session& session);
  std::span<const Watcher> watchers_of(int database, std::string_view key) const;
  // Those that wait for their turn to watch the key, oldest first. Each waits at one key.
  std::span<Session* const> queue_at(int database, std::string_view key) const;
  void join_queue(Session& session, int database, std::string_view key);
  void leave_queue(Session& session);
  bool any_watch() const { return !watchers_.empty(); }
  // For INFO: the keys that sessions watch.
  size_t watched_keys() const;

  // Notes the change for each watched key that the effect changes. Call it before the effect, which
  // is a part of `record`, is applied.
  void touch(const storage::Effect& effect, const storage::Keyspace& keyspace, storage::Lsn record);
  // For a witness: whatever depends on whether a key exists counts as a change.
  void touch_without_keys(const storage::Effect& effect, storage::Lsn record);
  // The keyspace no longer has the changes of the records above `kept`.
  void undo_above(storage::Lsn kept);
  // The log no longer has these records.
  void cut_above(storage::Lsn kept);
  // Keys may have changed without a record that this node has applied.
  void lose_all();

 private:
  friend class WatchSet;
  using WatchedKey = WatchSet::Key;

  // False: the set is listed at this key already.
  bool list(const WatchedKey& key, Watcher watcher);
  void unlist(const WatchedKey& key, const WatchSet& set);
  void note_change(std::span<const Watcher> watchers, storage::Lsn record);
  template <class Visit>
  void for_each_watcher(const Visit& visit);

  absl::flat_hash_map<WatchedKey, std::vector<Watcher>> watchers_;
  absl::flat_hash_map<WatchedKey, std::vector<Session*>> queues_;
  storage::Lsn newest_change_{0};  // of any watched key
};

}  // namespace kvorum::server
