#include "server/regions/merge/own_writes.h"

#include <algorithm>

#include "absl/container/inlined_vector.h"
#include "base/long_work.h"
#include "storage/regions/change_values.h"
#include "storage/values/collection.h"
#include "storage/values/digest.h"

namespace kvorum::server {

using storage::ChangeKind;
using storage::Hlc;
using storage::RegionStamp;
using storage::SharedChange;

namespace {

constexpr size_t kBytesPerOwnWrite = 48;  // with the table's free slots
constexpr size_t kBytesPerReset = 28;

// Expiry and eviction are nobody's writes.
bool only_frees(const SharedChange& change) {
  return storage::frees_key(change.kind) || change.effect.evicted;
}

bool overwrites_key(const SharedChange& change) {
  return change.kind == ChangeKind::kOverwrite || change.kind == ChangeKind::kKeepExpiry;
}

// An increment after such an overwrite counts on from what its writer has chosen.
bool resets_counter(const SharedChange& change) {
  const storage::Effect& effect = change.effect;
  return effect.kind == storage::EffectKind::kDelete ||
         (effect.type == storage::ValueType::kString &&
          storage::parse_counter(effect.value).has_value());
}

bool persists(const SharedChange& change) {
  return change.kind == ChangeKind::kExpiry && change.effect.expiry_ms == 0;
}

// A PERSIST is remembered like an element that no key can have.
uint64_t hash_of_persist(uint64_t key) { return storage::hash_key({}, ~key); }

template <class Visit>
void for_each_named_row(const SharedChange& change, const Visit& visit) {
  const storage::Effect& effect = change.effect;
  if (effect.kind != storage::EffectKind::kChange || effect.type == storage::ValueType::kList)
    return;
  const bool puts = effect.value.front() == static_cast<char>(storage::CollectionChange::kPut);
  const storage::RowTail tail = puts ? storage::row_tail(effect.type) : storage::RowTail::kNothing;
  base::LongLoop loop;
  storage::Row row;
  for (const char* at = effect.value.data() + 1; at < effect.value.data() + effect.value.size();) {
    at = storage::load_row(at, tail, row);
    visit(row);
    loop.step();
  }
}

}  // namespace

uint64_t OwnWrites::hash_of(int database, std::string_view key) const {
  return storage::hash_key(key, hash_seed_ + database);
}

void OwnWrites::stage(const SharedChange& change) {
  if (only_frees(change)) return;
  const uint64_t key = hash_of(change.effect.database, change.effect.key);
  waiting_.push_back({.hash = key, .overwrites = overwrites_key(change)});
  if (persists(change)) waiting_.push_back({.hash = hash_of_persist(key)});
  for_each_named_row(change, [&](const storage::Row& row) {
    waiting_.push_back({.hash = storage::hash_key(row.name, key),
                        .overwrites = change.kind == ChangeKind::kElements});
  });
}

void OwnWrites::add_staged(Hlc stamp) {
  constexpr size_t kMostWaiting = size_t{1} << 16;
  for (auto each = waiting_.rbegin(); each != waiting_.rend() && each->stamp == Hlc{0}; ++each) {
    each->stamp = stamp;
  }
  if (waiting_.size() > kMostWaiting) enter_waiting();
}

void OwnWrites::drop_staged() {
  while (!waiting_.empty() && waiting_.back().stamp == Hlc{0}) waiting_.pop_back();
}

void OwnWrites::enter_waiting() {
  constexpr size_t kAhead = 8;
  for (base::LongLoop loop; !waiting_.empty(); waiting_.pop_front(), loop.step()) {
    if (waiting_.size() > kAhead) {
      const uint64_t later = waiting_[kAhead].hash;
      shard_of(later).stamps.prefetch(later);
    }
    const Write& write = waiting_.front();
    Shard& shard = shard_of(write.hash);
    const auto [row, added] = shard.stamps.try_emplace(write.hash);
    row->second.changed = write.stamp;
    newest_ = std::max(newest_, write.stamp);
    if (write.overwrites) row->second.overwritten = write.stamp;
    shard.oldest = std::min(shard.oldest, write.stamp);
    if (!added) continue;
    ++entries_;
    // Earlier changes were overwritten. A rebuild may apply them to any value before it knows that.
    row->second.reported = Hlc{write.stamp.value() - 1};
  }
}

std::optional<Hlc> OwnWrites::overwrite(uint64_t hash, const storage::RegionRecord& record) {
  auto& stamps = shard_of(hash).stamps;
  const auto row = stamps.find(hash);
  if (row == stamps.end() ||
      RegionStamp{row->second.overwritten, self_} > RegionStamp{record.stamp, record.origin}) {
    return std::nullopt;
  }
  const Hlc changed = row->second.changed;
  stamps.erase(row);
  --entries_;
  return changed > record.seen[self_] ? std::optional(changed) : std::nullopt;
}

void OwnWrites::prefetch(int database, std::string_view key) {
  if (entries_ == 0) return;
  const uint64_t hash = hash_of(database, key);
  shard_of(hash).stamps.prefetch(hash);
}

void OwnWrites::note_reset(uint64_t hash, Hlc stamp) {
  const auto [row, added] = shard_of(hash).resets.try_emplace(hash, stamp);
  row->second = std::max(row->second, stamp);
  if (added) ++resets_;
}

// A forgotten reset can only give a counter an expiry. A forgotten write of this region would leave
// a rate limiter without one, so resets must not take their room.
void OwnWrites::forget_resets(Shard& shard, Hlc horizon, size_t max_bytes) {
  if (shard.resets.empty()) return;
  const Hlc until = resets_ * kBytesPerReset > max_bytes ? Hlc::max() : horizon;
  resets_ -=
      absl::erase_if(shard.resets, [until](const auto& each) { return each.second <= until; });
  if (shard.resets.size() <= shard.resets.capacity() / 8) shard.resets.rehash(0);
}

void OwnWrites::note_arrived(const SharedChange& change, const storage::RegionRecord& record,
                             Lost lost) {
  if (persists(change)) {
    const uint64_t key = hash_of(change.effect.database, change.effect.key);
    waiting_.push_back({.hash = hash_of_persist(key), .stamp = record.stamp});
    return enter_waiting();
  }
  if (only_frees(change) || (!overwrites_key(change) && change.kind != ChangeKind::kElements))
    return;
  if (overwrites_key(change) && resets_counter(change)) {
    note_reset(hash_of(change.effect.database, change.effect.key), record.stamp);
  }
  enter_waiting();
  if (entries_ == 0) return;
  const uint64_t key = hash_of(change.effect.database, change.effect.key);
  if (overwrites_key(change)) {
    if (const auto own = overwrite(key, record)) lost(nullptr, *own);
    return;
  }
  const auto whole = shard_of(key).stamps.find(key);
  if (whole != shard_of(key).stamps.end() &&
      RegionStamp{whole->second.overwritten, self_} > RegionStamp{record.stamp, record.origin}) {
    return;
  }
  // Of two rows with one name the last one counts.
  absl::InlinedVector<storage::Row, 4> rows;
  for_each_named_row(change, [&rows](const storage::Row& row) { rows.push_back(row); });
  base::LongLoop loop;
  for (auto row = rows.rbegin(); row != rows.rend(); ++row, loop.step()) {
    if (const auto own = overwrite(storage::hash_key(row->name, key), record)) lost(&*row, *own);
  }
}

bool OwnWrites::changed_in_part(int database, std::string_view key,
                                const storage::RegionRecord& record) {
  enter_waiting();
  const uint64_t hash = hash_of(database, key);
  if (shard_of(hash_of_persist(hash)).stamps.contains(hash_of_persist(hash))) return false;
  const auto& resets = shard_of(hash).resets;
  const auto reset = resets.find(hash);
  if (reset != resets.end() && reset->second >= record.stamp) return false;
  const auto& stamps = shard_of(hash).stamps;
  const auto row = stamps.find(hash);
  const Hlc seen = record.seen[self_];
  return row != stamps.end() && row->second.changed > seen && row->second.overwritten <= seen;
}

bool OwnWrites::take_refused(int database, std::string_view key, Hlc stamp) {
  if (stamp <= dropped_until_) return false;  // the write that has overwritten it may be forgotten
  enter_waiting();
  const uint64_t hash = hash_of(database, key);
  auto& stamps = shard_of(hash).stamps;
  const auto row = stamps.find(hash);
  if (row == stamps.end() || row->second.overwritten > stamp || row->second.reported >= stamp) {
    return false;
  }
  row->second.reported = row->second.changed;
  return true;
}

bool OwnWrites::forget_some(Hlc horizon, size_t max_bytes) {
  for (; !waiting_.empty() && waiting_.front().stamp <= horizon; waiting_.pop_front()) {
    dropped_until_ = std::max(dropped_until_, waiting_.front().stamp);
  }
  Shard& shard = shards_[next_shard_++ % kShards];
  forget_resets(shard, horizon, max_bytes);
  if (shard.stamps.empty()) return false;
  const bool too_many = bytes_of_own_writes() > max_bytes;
  Hlc until = horizon;
  if (too_many) {
    until =
        std::max(until, Hlc{shard.oldest.value() + (newest_.value() - shard.oldest.value()) / 4});
  }
  if (shard.oldest > until) return false;
  bool forgot_early = false;
  shard.oldest = Hlc::max();
  entries_ -= absl::erase_if(shard.stamps, [&](const auto& each) {
    const Hlc changed = each.second.changed;
    if (changed > until) shard.oldest = std::min(shard.oldest, changed);
    forgot_early |= changed <= until && changed > horizon;
    return changed <= until;
  });
  if (shard.stamps.size() < shard.stamps.capacity() / 8) shard.stamps.rehash(0);
  return forgot_early;
}

size_t OwnWrites::bytes_of_own_writes() const {
  return (entries_ + waiting_.size()) * kBytesPerOwnWrite;
}

size_t OwnWrites::memory_bytes() const { return bytes_of_own_writes() + resets_ * kBytesPerReset; }

}  // namespace kvorum::server
