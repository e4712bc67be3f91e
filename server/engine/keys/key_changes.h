// Owns the keyspace, and is the leader's one way to change it: each effect is shown to whoever
// watches, waits for or caches its keys, applied, and added to the open record. Belongs to the
// loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string_view>

#include "server/engine/host/turn_clock.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/interfaces/features.h"
#include "server/engine/keys/running_command.h"
#include "server/engine/log/record_log.h"
#include "server/engine/replies/publications.h"
#include "server/engine/session/multi.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

class KeyWaiters;
class Tracking;
class Transactions;

// The components that are notified of each change.
struct ChangeListeners {
  Transactions& transactions;
  KeyWaiters& waiters;
  Tracking& tracking;
  Publications& publications;
};

class KeyChanges {
 public:
  KeyChanges(RecordLog& log, const TurnClock& clock, const RunningCommand& running,
             const Features& features, const ClusterStatus& cluster, ChangeListeners listeners);

  storage::Keyspace& keyspace() const { return *keyspace_; }
  // Begins with an empty keyspace that has the data directory's hash seed. REQUIRES: nothing is
  // loaded yet.
  void reset(uint64_t hash_seed);
  // Replaces the keyspace and returns the old one.
  std::unique_ptr<storage::Keyspace> replace(std::unique_ptr<storage::Keyspace> keyspace);
  // The number of keys, without those that ShardStatus::hides().
  [[nodiscard]] size_t visible_keys(int database) const;
  // The table_bit() of each database that another region or a source writes. Nothing in it is
  // evicted here.
  uint32_t foreign_databases() const {
    return features_.migration.follows_source() ? storage::kAllDatabaseBits
                                                : features_.regions.status.foreign;
  }
  bool is_foreign(int database) const { return storage::has_table(foreign_databases(), database); }
  // True if expired keys and fields of this database are hidden instead of removed: another region
  // or the source may have extended the expiry.
  bool hides_due(int database) const {
    return features_.regions.status.is_shared(database) || is_foreign(database);
  }
  void set_max_record_bytes(uint64_t bytes) { max_record_bytes_ = bytes; }

  // Applies the effect now and adds it to the open record. True if it has emptied a collection.
  bool apply(const storage::Effect& effect) {
    if (features_.regions.status.active) [[unlikely]]
      return features_.regions->change(effect);
    return apply_here(effect);
  }
  // Like apply(), but the effect is not sent to other regions.
  bool apply_here(const storage::Effect& effect);
  // Like apply(), for an effect that names its event. Also sends its keyspace
  // events, including those for creating the key and for deleting it with its last element.
  void apply_to_collection(const storage::Effect& effect);
  [[nodiscard]] uint64_t room_in_record() const {
    return max_record_bytes_ - std::min(max_record_bytes_, log_.open_bytes());
  }
  [[nodiscard]] bool record_too_long() const { return log_.open_bytes() > max_record_bytes_; }

  // --- For changes that no command has asked for. The first three use apply_here().
  // Applies the effect, with the keyspace events that a follower makes of it.
  void apply_and_notify(const storage::Effect& effect);
  // Sets a string of the system database. An empty value deletes it.
  void set_system_key(std::string_view key, std::string_view value);
  // Empties the clients' databases, and removes the functions and search indexes.
  void remove_all_data();
  // Seals the open record, if there is one. Its keyspace events leave when it is committed.
  // REQUIRES: ClusterStatus::serves(), as TaskContext::may_write makes sure.
  void seal();

  // --- Each of these makes a whole record. REQUIRES: this node leads, no record is open.
  // Applies effects that a deposed leader had given this stamp, and that are newer than what is
  // there (orphan_merge.h).
  void merge(storage::Stamp stamp, std::string_view effects);
  void forget_tombstones(storage::Hlc horizon);

 private:
  std::unique_ptr<storage::Keyspace> keyspace_;
  RecordLog& log_;
  const TurnClock& clock_;
  const RunningCommand& running_;
  const Features& features_;
  const ClusterStatus& cluster_;
  const ChangeListeners listeners_;
  uint64_t max_record_bytes_ = kMaxTransactionBytes;
};

}  // namespace kvorum::server
