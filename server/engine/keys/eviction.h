// Keeps the keys within `maxmemory`, by `maxmemory-policy`. Only the leader evicts, between two
// commands and in records of their own. docs/internals/architecture.md, Eviction. Belongs to the
// loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "base/random_numbers.h"
#include "server/engine/keys/key_access.h"
#include "server/engine/keys/key_usage.h"
#include "server/engine/keys/task_context.h"
#include "storage/disk/types.h"
#include "storage/keyspace/key_sampler.h"

namespace kvorum::storage {
class DocumentIndexes;
}

namespace kvorum::search {
class Indexes;
}

namespace kvorum::server {

class Eviction {
 public:
  Eviction(TaskContext& task, KeyAccess& keys, storage::DocumentIndexes& document_indexes,
           const search::Indexes& indexes, std::function<void()> refresh_indexes);

  void options_changed();
  KeyUsage& usage() { return usage_; }
  // Whether the policy goes by the use of keys.
  bool ranks_by_use() const {
    return order_ == Order::kLeastRecent || order_ == Order::kLeastFrequent;
  }
  // The memory above which keys are evicted; 0: they never are.
  uint64_t limit_bytes() const { return order_ == Order::kNone ? 0 : task_.options.maxmemory; }

  // --- Regions. An eviction holds for all of them, so only one should evict for an excess.
  struct OtherRegions {
    bool rank_by_use = false;  // one of them does
    // An excess that this region's clients have not caused is left to the others, until it has not
    // shrunk for so long.
    int64_t wait_us = 0;
    // Takes the place of `wait_us` when the options change: a new limit acts at once, before the
    // next set_other_regions().
    int64_t wait_at_new_limit_us = 0;
  };
  void set_other_regions(OtherRegions others);
  // Writes of other regions have been applied since used_bytes() was this.
  void note_arrivals(size_t bytes_before);

  // What is compared with `maxmemory`.
  size_t used_bytes() const;
  // True if commands that need memory have to be refused: the limit is exceeded, and there is no
  // key that the policy would evict.
  bool out_of_memory() const;
  bool can_evict() const { return has_candidates() && !has_only_hidden_candidates(); }
  // True if evicting all other keys would not make room for this one. REQUIRES: limit_bytes() != 0.
  bool is_too_large(const storage::Entry& entry) const;
  // For how long the limit has been exceeded at this leader; 0: it is not.
  int64_t exceeded_us() const;

  // make_room() and tick() evict for a short time, if this node leads and may make records now.
  // REQUIRES: no command is running.
  // Call it before a command. False: less has been evicted than earlier commands have added, and a
  // write should wait for the next tick.
  [[nodiscard]] bool make_room();
  // True: there is more to evict, and the next tick should come at once.
  bool tick();
  bool tick_wanted() const { return unfinished_; }

 private:
  enum class Order : uint8_t {
    kNone,
    kLeastRecent,
    kOldestWrite,
    kLeastFrequent,
    kRandom,
    kSoonestExpiry
  };

  // An excess over the limit that is left to other regions.
  struct Wait {
    int64_t since_us = 0;
    size_t excess_bytes = 0;  // at that time
    bool over = false;
  };

  void follow_use_of_keys();
  bool has_candidates() const;
  bool has_only_hidden_candidates() const;
  void update_wait(size_t used);
  // What this leader evicts down to at present.
  size_t goal_bytes() const;
  // Returns used_bytes(), and updates `ceiling_bytes_` and `fitted_at_`.
  size_t measure();
  bool should_evict(size_t used) const;
  void evict_slice(size_t enough_bytes);
  // False: it has freed nothing.
  bool evict_batch();
  void evict(int database, const storage::Entry& entry);
  // The best one first. Empty only if there is no candidate, or it has drawn only hidden keys.
  std::vector<storage::SampledKey> choose_victims();
  // Keys with higher scores are evicted first.
  uint64_t score(const storage::Entry& entry);
  void count_exceeded_time();

  TaskContext& task_;
  KeyAccess& keys_;
  storage::DocumentIndexes& document_indexes_;
  const search::Indexes& indexes_;
  const std::function<void()> refresh_indexes_;
  base::RandomNumbers random_;
  KeyUsage usage_;
  storage::KeySampler sampler_;
  Order order_ = Order::kNone;
  bool only_expiring_ = false;
  size_t hidden_in_a_row_ = 0;  // of the keys that were drawn last
  // What writes must not exceed. It is `maxmemory`, unless that was lowered or other regions have
  // added to the data: then it follows the used memory down, so that writes need not wait until all
  // the excess is gone.
  size_t ceiling_bytes_ = SIZE_MAX;
  storage::Position fitted_at_;  // the end of the log when the keys last were within the limit
  OtherRegions others_;
  std::optional<Wait> wait_;  // nullopt: there is no excess, or no region to wait for
  bool unfinished_ = false;   // the last slice has left more to evict
  std::optional<int64_t> exceeded_since_us_;
  int64_t counted_until_us_ = 0;
};

}  // namespace kvorum::server
