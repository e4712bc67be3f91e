// Sessions that wait until a key holds something for them (BLPOP and its like), indexed by what
// they wait for: serving a key takes time for those that get something, not for the idle ones. The
// leader only. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/keyspace.h"
#include "storage/values/stream_id.h"

namespace kvorum::server {

class Session;
struct Blocked;

// What has become of a waiter's command.
enum class WaiterOutcome : uint8_t {
  kDone,     // it was answered, or goes on waiting
  kRefused,  // this client may not write now (its quorum is not there)
  kNobody,   // no client may
};

class KeyWaiters {
 public:
  using Key = std::pair<int, std::string>;  // database, key

  // Lists it at those keys of Session::waits_for at which it is not listed yet. Of the waiters for
  // the same thing, the one with the lowest Blocked::came_us is served first.
  void add(Session& session);
  // REQUIRES: the wait has not changed since add().
  void forget(const Blocked& wait);

  struct KeyCounts {
    size_t all = 0;
    size_t of_groups = 0;  // their waiters are also woken when the key goes
  };
  // Of the clients' keys that somebody waits for.
  [[nodiscard]] KeyCounts count_keys() const;

  // An effect is applied: notes which of the keys that somebody waits for it may have filled or
  // removed.
  void touch(const storage::Effect& effect) {
    if (!waiting_.empty()) note(effect);
  }
  // The key may have something that touch() does not see: an entry to claim.
  void note(int database, std::string_view key);
  // Notes the keys at which the time for a claim may have come.
  void note_due_claims(uint64_t now_ms);
  [[nodiscard]] bool any_filled() const { return !filled_.empty(); }
  [[nodiscard]] bool any_unserved() const { return any_filled() || !passed_over_.empty(); }
  // Calls `run` for the waiters of the filled keys, as long as a key has something for them. `run`
  // may change keys and end waits.
  void serve(const storage::Keyspace& keyspace, uint64_t now_ms,
             absl::FunctionRef<WaiterOutcome(Session&)> run);
  // The keys of refused waiters count as filled again. Called with each tick and not after each
  // command, because thousands may be refused.
  void note_passed_over();
  // Any of the keys may have been filled: records were taken back.
  void note_all();

 private:
  // Of a waiter at one key. The first four are what it waits for.
  struct Place {
    storage::ValueType type = {};
    std::optional<std::string> group = {};
    std::optional<uint64_t> claim_idle_ms = {};
    storage::StreamId after = {};
    int64_t came_us = 0;
    uint64_t number = 0;
    auto operator<=>(const Place&) const = default;
  };

  static Place place_of(const Blocked& wait, size_t key);
  static bool has_something(int database, const storage::Entry* entry, const Place& place);
  // Also plans when to look at the key again.
  bool has_claim(const Key& key, const storage::Entry* entry, const Place& place, uint64_t now_ms);
  void plan_claim(const Key& key, uint64_t due_ms);
  void forget_claim(const Key& key);
  // False: nobody may run now.
  bool serve_key(const Key& key, const storage::Keyspace& keyspace, uint64_t now_ms,
                 absl::FunctionRef<WaiterOutcome(Session&)> run);
  void note(const storage::Effect& effect);
  void note_databases(absl::FunctionRef<bool(int database)> meant);

  absl::flat_hash_map<Key, std::map<Place, Session*>> waiting_;
  std::deque<Key> filled_;  // first come first
  absl::flat_hash_set<Key> known_filled_;
  std::set<Key> passed_over_;
  // For each key with waiters that claim, when to look at it next; and the same by time.
  std::map<Key, uint64_t> claim_due_ms_;
  std::set<std::pair<uint64_t, Key>> claims_by_time_;
};

}  // namespace kvorum::server
