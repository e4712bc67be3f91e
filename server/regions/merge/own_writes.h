// Remembers when this region last changed and last overwrote each shared key and element, to detect
// conflicts for as long as a concurrent change may still arrive. Keeps only hashes of the names.
// Belongs to the loop.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "storage/keyspace/shared_change.h"
#include "storage/regions/region_record.h"
#include "storage/values/row.h"

namespace kvorum::server {

class OwnWrites {
 public:
  // `element`: the element that the arriving change sets or removes; null if it overwrites the key.
  // `own`: the stamp of this region's losing change.
  using Lost = absl::FunctionRef<void(const storage::Row* element, storage::Hlc own)>;

  OwnWrites(storage::RegionId self, uint64_t hash_seed) : self_(self), hash_seed_(hash_seed) {}

  // A record's changes are staged, and then added or dropped together.
  void stage(const storage::SharedChange& change);
  void add_staged(storage::Hlc stamp);
  void drop_staged();
  // Warms the CPU cache for note_arrived().
  void prefetch(int database, std::string_view key);
  // Calls `lost` for each change of this region that the arriving one overwrites without having
  // seen it.
  void note_arrived(const storage::SharedChange& change, const storage::RegionRecord& record,
                    Lost lost);
  // True if this region has changed the key concurrently with `record`, without overwriting it, no
  // region has recently run PERSIST on it, and none is known to have set or deleted it after
  // `record`.
  bool changed_in_part(int database, std::string_view key, const storage::RegionRecord& record);
  // True if a change that failed in a replay is to be reported: it is remembered, not overwritten,
  // and not reported yet. All changes of the key so far then count as reported.
  bool take_refused(int database, std::string_view key, storage::Hlc stamp);

  // Forgets some of the writes up to `horizon`, which all regions have. Above `max_bytes` it also
  // forgets the oldest writes after that, and returns true if it did. Other regions' overwrites
  // have a limit of their own, of the same size.
  bool forget_some(storage::Hlc horizon, size_t max_bytes);
  [[nodiscard]] size_t memory_bytes() const;

 private:
  struct Stamps {
    storage::Hlc changed{0}, overwritten{0};
    storage::Hlc reported{0};  // the changes up to here need no report of a refusal
  };
  struct Write {
    uint64_t hash = 0;
    storage::Hlc stamp{0};  // 0: it is staged
    bool overwrites = false;
  };
  // Many small tables, so that none takes long to grow or to sweep.
  struct Shard {
    absl::flat_hash_map<uint64_t, Stamps> stamps;
    storage::Hlc oldest = storage::Hlc::max();  // lower bound on the entries' `changed`
    // The newest stamp at which another region has deleted the key, or set it to a number.
    absl::flat_hash_map<uint64_t, storage::Hlc> resets;
  };
  static constexpr size_t kShards = 128;

  [[nodiscard]] uint64_t hash_of(int database, std::string_view key) const;
  Shard& shard_of(uint64_t hash) { return shards_[hash % kShards]; }
  void enter_waiting();
  void note_reset(uint64_t hash, storage::Hlc stamp);
  void forget_resets(Shard& shard, storage::Hlc horizon, size_t max_bytes);
  [[nodiscard]] size_t bytes_of_own_writes() const;
  // Notes an overwrite by `record`. Returns the stamp of this region's losing change, if any.
  std::optional<storage::Hlc> overwrite(uint64_t hash, const storage::RegionRecord& record);

  const storage::RegionId self_;
  const uint64_t hash_seed_;
  // The newest write that has left `waiting_` without entering the tables.
  storage::Hlc dropped_until_{0};
  std::array<Shard, kShards> shards_;
  // Writes not yet in shards_. They are inserted before a lookup, or when too many wait: in bulk,
  // so that the cache misses overlap.
  std::deque<Write> waiting_;
  size_t entries_ = 0, resets_ = 0, next_shard_ = 0;
  storage::Hlc newest_{0};
};

}  // namespace kvorum::server
