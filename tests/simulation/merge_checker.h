// Last writer wins, checked over all histories: what a deposed leader had to drop is merged exactly
// if it is newer than every committed change of its keys. Follows the committed log record by
// record, and checks every orphan that a node reports as judged.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/disk/types.h"
#include "storage/keyspace/effect.h"
#include "storage/log/record.h"

namespace kvorum::simulation {

class MergeChecker {
 public:
  // Applies the next committed record of effects. Returns what is wrong with it, or empty.
  std::string commit(storage::Stamp stamp, std::string_view payload);
  // The next committed membership: whether clusters with it merge (Membership::merges()), and a bit
  // for each voter.
  void membership(storage::Stamp stamp, bool merges, uint64_t voters);
  // Checks records that a node had to drop and that the leader has just judged, in log order: each
  // is merged by now, or must not be. Returns what is wrong, or empty.
  std::string judged(storage::NodeId node, std::string_view orphans) const;

  // Whether some committed membership has not merged.
  bool was_ever_off() const { return was_ever_off_; }
  uint64_t merges() const { return merged_.size(); }
  // Keys of the clients that a merge has changed: no history of commands explains their values.
  const std::set<std::string, std::less<>>& touched() const { return touched_; }

 private:
  using Key = std::pair<int, std::string>;  // database, key
  storage::Stamp last_change(const Key& key) const;
  // `left_in_file`: keys that later orphans change which cannot be merged.
  std::string judged(storage::NodeId node, const storage::RecordView& orphan,
                     std::set<Key>& left_in_file) const;
  // What the effect changes, besides whole databases.
  static std::vector<Key> keys_of(const storage::Effect& effect);
  static std::vector<int> databases_of(const storage::Effect& effect);

  std::map<Key, storage::Stamp> last_;          // of each key's last change
  std::map<int, storage::Stamp> whole_;         // of a flush or swap
  std::set<storage::Stamp> merged_;             // orphans in the log
  std::set<std::string, std::less<>> touched_;  // keys of database 0
  bool was_ever_off_ = false;
  // Since when the cluster merges. Removals before that are not known to its nodes, so that nothing
  // older is merged.
  storage::Stamp since_;
  bool merging_ = false;
  uint64_t voters_ = 0;
  // By node: how far tombstones were forgotten while it was no voter, and nobody waited for it.
  std::array<storage::Hlc, 64> forgotten_without_{};
};

}  // namespace kvorum::simulation
