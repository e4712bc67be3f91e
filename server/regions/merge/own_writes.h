// Remembers when this region has last changed and last overwritten each shared key and element, as
// long as a change that has not seen that may still arrive. Keeps only hashes of the names. Belongs
// to the loop.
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
  // `element`: the row that the arriving change puts or takes; null: it overwrites the key. `own`:
  // the stamp of the change that has lost.
  using Lost = absl::FunctionRef<void(const storage::Row* element, storage::Hlc own)>;

  OwnWrites(storage::RegionId self, uint64_t hash_seed) : self_(self), hash_seed_(hash_seed) {}

  // The changes of one record of this region count together, or not at all.
  void stage(const storage::SharedChange& change);
  void add_staged(storage::Hlc stamp);
  void drop_staged();
  // Call it some time before a change of the key arrives.
  void prefetch(uint8_t database, std::string_view key);
  // Calls `lost` for each change of this region that the arriving one overwrites without having
  // seen it.
  void note_arrived(const storage::SharedChange& change, const storage::RegionRecord& record,
                    Lost lost);
  // True if this region has changed the key, but not overwritten it, unseen by the record; and no
  // region has lately taken its expiry away.
  bool changed_in_part(uint8_t database, std::string_view key, const storage::RegionRecord& record);
  // True if this refused change is remembered, not overwritten, and not reported yet. The report
  // stands for all changes of the key so far.
  bool take_refused(uint8_t database, std::string_view key, storage::Hlc stamp);

  // Forgets some of what all regions have seen; and of the oldest beyond `max_bytes`, for which it
  // returns true.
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
    storage::Hlc oldest = storage::Hlc::max();  // no entry was changed before
  };
  static constexpr size_t kShards = 128;

  [[nodiscard]] uint64_t hash_of(uint8_t database, std::string_view key) const;
  Shard& shard_of(uint64_t hash) { return shards_[hash % kShards]; }
  void enter_waiting();
  // The own change that loses, if one does.
  std::optional<storage::Hlc> overwrite(uint64_t hash, const storage::RegionRecord& record);

  const storage::RegionId self_;
  const uint64_t hash_seed_;
  // The newest write that has left `waiting_` without entering the tables.
  storage::Hlc dropped_until_{0};
  std::array<Shard, kShards> shards_;
  // They enter the tables only when those are needed, or after they have waited for long: many at a
  // time, so that the waits for memory overlap.
  std::deque<Write> waiting_;
  size_t entries_ = 0, next_shard_ = 0;
  storage::Hlc newest_{0};
};

}  // namespace kvorum::server
