#include "server/engine/keys/eviction.h"

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "server/engine/keys/request_id_usage.h"
#include "storage/disk/hlc.h"
#include "storage/keyspace/table.h"
#include "storage/regions/region_state.h"
#include "storage/regions/resolve.h"
#include "storage/search/indexes.h"
#include "storage/types/document/document_indexes.h"

namespace kvorum::server {

using storage::Entry;
using storage::SampledKey;

namespace {

constexpr size_t kEvictedPerRecord = 32;
constexpr int64_t kEvictionSliceUs = 500;
// A batch frees 1/1024 of the limit more than necessary, so that not every write needs one.
constexpr size_t kHeadroomPart = 1024;
// The excess over a lowered limit is evicted only while less than this is uncommitted: the writes
// of clients queue behind these records, and a commit frees all their entries at once.
constexpr uint64_t kEvictionBacklogBytes = 4 << 20;

std::vector<SampledKey> soonest_to_expire(const KeyChanges& changes) {
  const storage::Keyspace& keyspace = changes.keyspace();
  SampledKey soonest;
  for (const int database : keyspace.databases()) {
    const Entry* entry = keyspace.next_to_expire(database);
    if (entry == nullptr || changes.is_foreign(database)) continue;
    if (soonest.entry == nullptr || entry->expiry_ms() < soonest.entry->expiry_ms()) {
      soonest = {database, entry};
    }
  }
  if (soonest.entry == nullptr) return {};
  return {soonest};
}

// Due keys of shared databases stay until the other regions' clocks agree.
std::vector<SampledKey> due_shared_key(const storage::Keyspace& keyspace,
                                       const RegionStatus& regions, int64_t now_ms) {
  for (int database = 0; regions.shared != 0 && database < storage::kLowDatabases; ++database) {
    const Entry* entry = regions.is_shared(database) ? keyspace.next_to_expire(database) : nullptr;
    if (entry != nullptr && entry->expires_by(now_ms)) return {{database, entry}};
  }
  return {};
}

// These have limits of their own, other regions add to them, and no delete frees them.
size_t bytes_of_ids_and_conflicts(const storage::Keyspace& keyspace) {
  const Entry* conflicts = keyspace.find(storage::kSystemDatabase, storage::kConflictsKey);
  return request_id_bytes(keyspace) + (conflicts == nullptr ? 0 : conflicts->memory_bytes());
}

}  // namespace

Eviction::Eviction(TaskContext& task, KeyAccess& keys, storage::DocumentIndexes& document_indexes,
                   const search::Indexes& indexes, std::function<void()> refresh_indexes)
    : task_(task),
      keys_(keys),
      document_indexes_(document_indexes),
      indexes_(indexes),
      refresh_indexes_(std::move(refresh_indexes)),
      random_(static_cast<uint64_t>(task_.options.id)),
      usage_(random_, task_.options),
      sampler_(random_) {}

void Eviction::options_changed() {
  const std::string_view policy = task_.options.maxmemory_policy;
  only_expiring_ = policy.starts_with("volatile-");
  order_ = policy.ends_with("-lru")      ? Order::kLeastRecent
           : policy.ends_with("-lrm")    ? Order::kOldestWrite
           : policy.ends_with("-lfu")    ? Order::kLeastFrequent
           : policy.ends_with("-random") ? Order::kRandom
           : policy.ends_with("-ttl")    ? Order::kSoonestExpiry
                                         : Order::kNone;
  const bool by_frequency = order_ == Order::kLeastFrequent;
  keys_.keyspace().access_clock().count_frequency(
      by_frequency, static_cast<uint64_t>(task_.options.lfu_decay_minutes) * 60);
  follow_use_of_keys();
  ceiling_bytes_ = SIZE_MAX;
  fitted_at_ = {};
  others_.wait_us = others_.wait_at_new_limit_us;
  wait_.reset();
}

void Eviction::follow_use_of_keys() {
  keys_.set_usage(ranks_by_use() || others_.rank_by_use ? &usage_ : nullptr);
  usage_.for_regions().set_wanted(others_.rank_by_use);
}

void Eviction::set_other_regions(OtherRegions others) {
  others_ = others;
  follow_use_of_keys();
}

void Eviction::note_arrivals(size_t bytes_before) {
  if (others_.wait_us == 0 || limit_bytes() == 0) return;
  const size_t used = used_bytes();
  if (used <= bytes_before) return;
  ceiling_bytes_ =
      std::max(ceiling_bytes_, std::min(ceiling_bytes_, bytes_before) + (used - bytes_before));
}

// A deleted entry stays in memory until its record is committed, or longer. If it counted, a write
// right after FLUSHALL would be refused, and with a slow disk all keys would be evicted. The same
// holds for its vector in a graph. With an eviction policy, tombstones and scripts do not count
// either: evicting cannot remove them. Databases that only other regions may write never count.
size_t Eviction::used_bytes() const {
  const storage::Keyspace& keyspace = keys_.keyspace();
  size_t bytes = order_ == Order::kNone
                     ? keyspace.kept_bytes() - bytes_of_ids_and_conflicts(keyspace)
                     : keyspace.live_bytes();
  const bool has_foreign = keys_.changes().foreign_databases() != 0;
  if (has_foreign && task_.features.migration.follows_source())
    return bytes - keyspace.live_bytes();
  bytes -= std::min(keyspace.index_bytes(), indexes_.reclaimable_bytes());
  if (!has_foreign) return bytes + document_indexes_.memory_bytes();
  for (const int database : keyspace.databases()) {
    if (keys_.changes().is_foreign(database)) bytes -= keyspace.table(database)->memory_bytes();
  }
  return bytes;
}

bool Eviction::has_candidates() const {
  return order_ != Order::kNone &&
         storage::KeySampler::population(keys_.keyspace(), only_expiring_,
                                         keys_.changes().foreign_databases()) > 0;
}

// The sampler has gone once round the table, and met no other key.
bool Eviction::has_only_hidden_candidates() const {
  return task_.features.shards.visible != nullptr &&
         hidden_in_a_row_ >= storage::KeySampler::population(keys_.keyspace(), only_expiring_);
}

bool Eviction::out_of_memory() const {
  if (task_.options.maxmemory == 0) return false;
  if (fitted_at_ == task_.log.last() && !task_.log.record_open()) return false;
  // The cheap upper bound first: every write asks.
  if (keys_.keyspace().kept_bytes() <= task_.options.maxmemory) return false;
  return used_bytes() > task_.options.maxmemory && !can_evict();
}

bool Eviction::is_too_large(const Entry& entry) const {
  // As in Redis, a transaction may set maxmemory to 1 and go on with short writes.
  constexpr size_t kAlwaysFitsBytes = 1024;
  const size_t limit = limit_bytes();
  return entry.memory_bytes() > std::max(limit - limit / kHeadroomPart, kAlwaysFitsBytes);
}

bool Eviction::make_room() {
  if (fitted_at_ == task_.log.last()) return true;
  evict_slice(ceiling_bytes_);
  return !unfinished_ || used_bytes() <= ceiling_bytes_;
}

bool Eviction::tick() {
  evict_slice(task_.options.maxmemory);
  count_exceeded_time();
  // A follower makes indexes for its own readers, and the leader cannot leave room for many.
  const uint64_t maxmemory = task_.options.maxmemory;
  document_indexes_.set_limit(maxmemory == 0 ? SIZE_MAX : maxmemory / 32);
  return unfinished_;
}

size_t Eviction::measure() {
  const size_t used = used_bytes();
  ceiling_bytes_ = std::max<size_t>(task_.options.maxmemory, std::min(ceiling_bytes_, used));
  fitted_at_ = used <= task_.options.maxmemory ? task_.log.last() : storage::Position();
  update_wait(used);
  return used;
}

void Eviction::update_wait(size_t used) {
  constexpr size_t kProgressPart = 16;
  if (others_.wait_us == 0 || ceiling_bytes_ <= task_.options.maxmemory) return wait_.reset();
  if (wait_ && wait_->over) return;
  const size_t excess = used - task_.options.maxmemory;
  const int64_t now_us = task_.clock.monotonic_us();
  if (!wait_ || excess < wait_->excess_bytes - wait_->excess_bytes / kProgressPart) {
    wait_ = Wait{.since_us = now_us, .excess_bytes = excess};
  }
  wait_->over = now_us - wait_->since_us >= others_.wait_us;
}

size_t Eviction::goal_bytes() const {
  return wait_ && !wait_->over ? ceiling_bytes_ : task_.options.maxmemory;
}

bool Eviction::should_evict(size_t used) const {
  if (used <= goal_bytes()) return false;
  // Pipelines wait at half of max-uncommitted-bytes.
  const uint64_t backlog = std::min(kEvictionBacklogBytes, task_.options.max_uncommitted_bytes / 4);
  if (used <= ceiling_bytes_ && task_.log.uncommitted_bytes() > backlog) return false;
  return task_.may_write({}) && has_candidates();
}

void Eviction::evict_slice(size_t enough_bytes) {
  if (order_ == Order::kNone || task_.options.maxmemory == 0 || !task_.log.leading()) {
    ceiling_bytes_ = SIZE_MAX;
    fitted_at_ = {};
    wait_.reset();
    unfinished_ = false;
    return;
  }
  size_t used = measure();
  unfinished_ = should_evict(used);
  if (!unfinished_) return;
  const int64_t end_us = task_.host.stopwatch_us() + kEvictionSliceUs;
  do {
    const bool removed = evict_batch();
    used = measure();
    unfinished_ = removed && should_evict(used);
  } while (unfinished_ && used > enough_bytes && task_.host.stopwatch_us() < end_us);
}

bool Eviction::evict_batch() {
  CHECK(!task_.log.record_open());
  const size_t bytes_before = used_bytes();
  const bool more_expired = keys_.expiry().expire_some();  // what has expired goes first
  refresh_indexes_();
  if (more_expired) return true;
  // The ceiling follows the used memory down, so headroom below it would add up.
  const size_t goal = goal_bytes();
  const size_t target_bytes = goal > task_.options.maxmemory ? goal : goal - goal / kHeadroomPart;
  std::vector<SampledKey> victims;
  size_t next = 0;
  for (size_t count = 0; count < kEvictedPerRecord; ++count) {
    if (used_bytes() <= target_bytes || keys_.room_in_record() == 0) break;
    if (next == victims.size()) {
      victims = choose_victims();
      next = 0;
      if (victims.empty()) break;
    }
    // A key may have been drawn twice. Its entry is still readable then, in the record's inverse.
    const auto [database, entry] = victims[next++];
    if (keys_.keyspace().find(database, entry->key()) == entry) evict(database, *entry);
    if (indexes_.backlog() != 0)
      refresh_indexes_();  // or the memory of its rows would cost further keys
  }
  keys_.changes().seal();
  return used_bytes() < bytes_before;
}

void Eviction::evict(int database, const Entry& entry) {
  const std::string_view key = entry.key();
  if (keys_.regions().is_shared(database)) {
    // If another region has changed the key meanwhile, it comes back.
    const std::string seen = storage::fingerprint(entry);
    task_.features.regions->change_shared(
        {.kind = storage::ChangeKind::kEvictIfSame,
         .effect = {.database = database, .key = key, .value = seen}});
  } else {
    keys_.changes().apply(
        {.kind = storage::EffectKind::kDelete, .database = database, .evicted = true, .key = key});
  }
  ++task_.statistics.evicted_keys;
  task_.publications.notify('e', "evicted", key, database);
}

// Draws one large sample for the whole batch: that finds better victims than a small one per key.
std::vector<SampledKey> Eviction::choose_victims() {
  const ShardStatus& shards = task_.features.shards;
  // Any number of hidden keys may expire first, so among them a sample has to do.
  if (order_ == Order::kSoonestExpiry && shards.visible == nullptr)
    return soonest_to_expire(keys_.changes());
  std::vector<SampledKey> due =
      due_shared_key(keys_.keyspace(), keys_.regions(), task_.clock.now_ms());
  if (!due.empty()) return due;
  const auto samples = static_cast<size_t>(task_.options.maxmemory_samples);
  const uint32_t foreign = keys_.changes().foreign_databases();
  std::vector<SampledKey> sample =
      sampler_.draw(keys_.keyspace(), only_expiring_, samples * kEvictedPerRecord, foreign);
  hidden_in_a_row_ += std::erase_if(sample, [&](const SampledKey& each) {
    return shards.hides(each.database, each.entry->key());
  });
  if (!sample.empty()) hidden_in_a_row_ = 0;
  std::vector<std::pair<uint64_t, size_t>> ranks(sample.size());
  for (size_t i = 0; i < sample.size(); ++i) ranks[i] = {score(*sample[i].entry), i};
  std::vector<SampledKey> victims((sample.size() + samples - 1) / samples);
  std::partial_sort(ranks.begin(), ranks.begin() + std::ssize(victims), ranks.end(),
                    std::greater<>());
  for (size_t i = 0; i < victims.size(); ++i) victims[i] = sample[ranks[i].second];
  return victims;
}

// Many keys have the same frequency, or were used in the same second. Among those the time since
// the last write decides.
uint64_t Eviction::score(const Entry& entry) {
  if (order_ == Order::kRandom) return random_.below(UINT64_MAX);
  if (order_ == Order::kOldestWrite) return UINT64_MAX - entry.stamp().hlc.value();
  if (order_ == Order::kSoonestExpiry) return UINT64_MAX - static_cast<uint64_t>(entry.expiry_ms());
  using storage::HybridLogicalClock;
  const storage::AccessClock& clock = keys_.keyspace().access_clock();
  const uint64_t written_ms = HybridLogicalClock::wall_ms(entry.stamp().hlc);
  const uint64_t newest_ms = HybridLogicalClock::wall_ms(task_.log.last_hlc());
  const uint64_t age_ms = std::min<uint64_t>(newest_ms - written_ms + 1, UINT32_MAX);
  if (order_ == Order::kLeastFrequent) {
    return (uint64_t{UINT8_MAX} - clock.frequency(entry)) << 32 | age_ms;
  }
  const uint64_t idle_s = entry.idle_seconds(clock.seconds());
  const bool read_since = age_ms > (idle_s + 1) * 1000;
  return idle_s << 32 | (read_since ? 0 : age_ms);
}

void Eviction::count_exceeded_time() {
  const int64_t now_us = task_.clock.monotonic_us();
  if (exceeded_since_us_) task_.statistics.maxmemory_exceeded_us += now_us - counted_until_us_;
  counted_until_us_ = now_us;
  if (task_.options.maxmemory == 0 || !task_.log.leading() ||
      used_bytes() <= task_.options.maxmemory) {
    exceeded_since_us_.reset();
  } else if (!exceeded_since_us_) {
    exceeded_since_us_ = now_us;
  }
}

int64_t Eviction::exceeded_us() const {
  return counted_until_us_ - exceeded_since_us_.value_or(counted_until_us_);
}

}  // namespace kvorum::server
