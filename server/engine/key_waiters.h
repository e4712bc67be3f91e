// Sessions that wait until a key holds something for them (BLPOP and its like), in the order in
// which they came. The leader only. Belongs to the loop.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "storage/keyspace/effect.h"

namespace kvorum::server {

class Session;

class KeyWaiters {
 public:
  using Key = std::pair<int, std::string>;  // database, key

  // Its place is by Blocked::came_us.
  void add(Session& session, const std::vector<Key>& keys);
  void forget(Session& session, const std::vector<Key>& keys);

  // An effect is applied: notes which of the keys that somebody waits for it may have filled or
  // removed.
  void touch(const storage::Effect& effect) {
    if (!waiting_.empty()) note(effect);
  }
  [[nodiscard]] bool any_filled() const { return !filled_.empty(); }
  // Takes the one that was filled first.
  std::optional<Key> take_filled();
  // It is looked at again later.
  void put_back(const Key& key) { note(key.first, key.second); }
  // Any of the keys may have been filled: records were taken back.
  void note_all();
  [[nodiscard]] std::vector<Session*> waiting_for(const Key& key) const;

 private:
  void note(const storage::Effect& effect);
  void note(int database, std::string_view key);
  void note_database(int database);  // or kAllDatabases

  absl::flat_hash_map<Key, std::vector<Session*>> waiting_;
  std::deque<Key> filled_;  // first come first
  absl::flat_hash_set<Key> known_filled_;
};

}  // namespace kvorum::server
