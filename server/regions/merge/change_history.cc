#include "server/regions/merge/change_history.h"

#include <algorithm>
#include <array>

#include "base/check.h"
#include "base/long_work.h"
#include "base/prefetch.h"
#include "storage/regions/region_record.h"
#include "storage/values/digest.h"

namespace kvorum::server {

using storage::Hlc;
using storage::RegionId;
using storage::RegionStamp;
using storage::SharedChange;

namespace {

// With the slot in the map, and a small value before.
constexpr size_t kBytesPerKey = sizeof(ChangeHistory::Key) + 96;
constexpr size_t kBytesPerChange = 80;
constexpr size_t kFoldedTogether = storage::Keyspace::kMaxPrefetched;

SharedChange change_in(std::string_view bytes) {
  storage::Item item;
  CHECK(storage::take_item(bytes, item));
  return item.change;
}

void prefetch_history_key(const ChangeHistory::Key* key) {
  base::prefetch_bytes(key, sizeof(*key) + 32);  // with the beginning of its name
}

}  // namespace

bool is_plain_add(const SharedChange& change) {
  constexpr size_t kMostDigits = 9;
  return change.kind == storage::ChangeKind::kAdd && change.seen_expiry_ms == 0 &&
         change.effect.kind == storage::EffectKind::kSet &&
         change.effect.value.size() <= kMostDigits;
}

ChangeHistory::ChangeHistory(const KeyChanges& changes, const Bases& bases, RegionId self,
                             Hlc cutoff, Refused refused)
    : changes_(changes),
      bases_(bases),
      self_(self),
      refused_(std::move(refused)),
      cutoff_(cutoff),
      before_(changes.keyspace().hash_seed()),
      work_(changes.keyspace().hash_seed()) {}

void ChangeHistory::reset(Hlc cutoff) {
  cutoff_ = cutoff;
  from_bases_ = true;
  bytes_ = 0;
  dirty_.clear();
  discarded_.emplace_back(std::exchange(keys_, {}), std::exchange(queues_, {}));
  before_.clear();
}

// --- Adding.

uint64_t ChangeHistory::hash_of(int database, std::string_view name) const {
  return storage::hash_key(name, before_.keyspace().hash_seed() + database);
}

ChangeHistory::Key* ChangeHistory::find(uint64_t hash, int database, std::string_view name) const {
  const auto first = keys_.find(hash);
  Key* key = first == keys_.end() ? nullptr : first->second.get();
  while (key != nullptr && (key->database != database || key->name != name))
    key = key->same_hash.get();
  return key;
}

void ChangeHistory::prefetch(int database, std::span<const std::string_view> names) const {
  std::array<uint64_t, storage::Keyspace::kMaxPrefetched> hashes;
  for (size_t i = 0; i < names.size(); ++i) keys_.prefetch(hashes[i] = hash_of(database, names[i]));
  if (before_.keyspace().size(database) > 0) before_.keyspace().prefetch(database, names);
  for (size_t i = 0; i < names.size(); ++i) {
    const auto first = keys_.find(hashes[i]);
    if (first != keys_.end()) prefetch_history_key(first->second.get());
  }
}

void ChangeHistory::erase(Keys& keys, Key& key) {
  const auto first = keys.find(key.hash);
  std::unique_ptr<Key>* owner = &first->second;
  while (owner->get() != &key) owner = &(*owner)->same_hash;
  *owner = std::move(key.same_hash);
  if (first->second == nullptr) keys.erase(first);
}

ChangeHistory::Key& ChangeHistory::key(int database, std::string_view name) {
  const uint64_t hash = hash_of(database, name);
  if (Key* const known = find(hash, database, name)) return *known;
  std::unique_ptr<Key> made(new (name) Key);
  Key& key = *made;
  key.hash = hash;
  key.database = database;
  char* const behind = reinterpret_cast<char*>(&key + 1);
  base::copy_long(behind, name);
  key.name = {behind, name.size()};
  key.same_hash = std::exchange(keys_[hash], std::move(made));
  bytes_ += kBytesPerKey + key.name.size();
  if (any_folded_dirty()) {
    const std::string folded = storage::base_key(database, key.name);
    key.has_before = before_.find(kDirtyNames, folded) != nullptr;
    if (key.has_before) before_.erase(kDirtyNames, folded);
  }
  if (!key.has_before && from_bases_) {
    set_before(key, copy_of_entry(bases_.find(database, key.name), key.name));
  }
  if (key.has_before) make_dirty(key);
  return key;
}

// A dirty key keeps its value. But keys that came and went must leave nothing, or memory would
// grow with the backlog.
void ChangeHistory::release(Key& key) {
  if (key.changes > 0) return;
  const bool stays =
      key.dirty() &&
      (before(key) != nullptr || changes_.keyspace().find(key.database, key.name) != nullptr ||
       (from_bases_ && bases_.find(key.database, key.name) != nullptr));
  if (stays) {
    before_.apply({.kind = storage::EffectKind::kSet,
                   .database = kDirtyNames,
                   .key = storage::base_key(key.database, key.name)});
  } else {
    drop_before(key);
  }
  make_clean(key);
  bytes_ -= kBytesPerKey + key.name.size();
  erase(keys_, key);
}

bool ChangeHistory::is_dirty(int database, std::string_view name) const {
  if (const Key* const key = find(hash_of(database, name), database, name)) return key->dirty();
  return any_folded_dirty() &&
         before_.find(kDirtyNames, storage::base_key(database, name)) != nullptr;
}

void ChangeHistory::set_before(Key& key, storage::EntryPtr value) {
  key.has_before = true;
  before_.add(key.database, std::move(value));
}

void ChangeHistory::drop_before(Key& key) {
  if (std::exchange(key.has_before, false)) before_.erase(key.database, key.name);
}

ChangeHistory::Order ChangeHistory::append(Key& key, RegionStamp stamp, Change change) {
  Queue& queue = queues_[stamp.region];
  const uint64_t index = queue.first + queue.changes.size();
  auto* const last = std::find_if(key.last.begin(), key.last.end(),
                                  [stamp](const auto& each) { return each.first == stamp.region; });
  if (last == key.last.end()) {
    key.last.emplace_back(stamp.region, index);
  } else {
    change.previous = std::exchange(last->second, index);
  }
  change.stamp = stamp.hlc;
  change.key = &key;
  key.newest = std::max(key.newest, stamp);
  ++key.changes;
  if (!change.kept.plain_add && !change.kept.item.empty()) ++key.other_than_adds;
  bytes_ += kBytesPerChange + change.kept.item.size() + change.kept.held_bytes;
  queue.changes.push_back(std::move(change));
  return {stamp, index};
}

// A large value is shared with the live key, until a change frees that.
ChangeHistory::Kept ChangeHistory::to_keep(const SharedChange& change, std::string item,
                                           const storage::Entry* entry) {
  const bool frees =
      storage::frees_key(change.kind) || change.kind == storage::ChangeKind::kKeepExpiry;
  const bool due = entry != nullptr && entry->expiry_ms() != 0 && change.seen_expiry_ms == 0;
  const bool held =
      entry != nullptr && (frees || due || entry->value_bytes() <= storage::kMaxInlineValueBytes);
  return {std::move(item), is_plain_add(change), held ? entry->value_bytes() : 0};
}

void ChangeHistory::add(Key& key, RegionStamp stamp, storage::ExpiryMs time_ms, Kept change) {
  // The value before is kept once, however many changes follow.
  if (key.changes > 0 && change.held_bytes <= storage::kMaxInlineValueBytes) change.held_bytes = 0;
  append(key, stamp, {.time_ms = time_ms, .kept = std::move(change)});
}

void ChangeHistory::add_shown_overwrite(Key& key, RegionStamp stamp) {
  key.overwritten = append(key, stamp, {});
  drop_before(key);
  make_clean(key);
}

void ChangeHistory::add_overwrite(Key& key, RegionStamp stamp, const SharedChange& change) {
  const Order order = append(key, stamp, {.kept = {.held_bytes = change.effect.value.size()}});
  if (order < key.overwritten) return;
  key.overwritten = order;
  key.has_before = true;
  before_.apply(change.effect);
  make_dirty(key);
}

// --- Dirty keys.

void ChangeHistory::make_dirty(Key& key) {
  if (key.dirty()) return;
  key.dirty_at = dirty_.size();
  dirty_.push_back(&key);
}

void ChangeHistory::make_clean(Key& key) {
  if (!key.dirty()) return;
  dirty_.back()->dirty_at = key.dirty_at;
  dirty_[key.dirty_at] = dirty_.back();
  dirty_.pop_back();
  key.dirty_at = Key::kClean;
}

ChangeHistory::Key* ChangeHistory::next_dirty() {
  while (dirty_.empty() && any_folded_dirty()) {
    std::vector<std::string> names;
    dirty_cursor_ = before_.keyspace().scan(
        kDirtyNames, dirty_cursor_, 1,
        [&names](const storage::Entry& entry) { names.emplace_back(entry.key()); });
    for (const std::string_view name : names) key(static_cast<uint8_t>(name[0]), name.substr(1));
  }
  return dirty_.empty() ? nullptr : dirty_.back();
}

std::vector<std::pair<ChangeHistory::Order, const ChangeHistory::Change*>> ChangeHistory::in_order(
    const Key& key) const {
  std::vector<std::pair<Order, const Change*>> found;
  for (const auto& [region, last] : key.last) {
    const Queue& queue = queues_.find(region)->second;
    const auto sorted = std::ssize(found);
    for (uint64_t index = last; index != kNoIndex && index >= queue.first;) {
      const Change& change = queue.changes[index - queue.first];
      const Order order{{change.stamp, region}, index};
      if (order <= key.overwritten) break;
      found.emplace_back(order, &change);
      index = change.previous;
    }
    std::reverse(found.begin() + sorted, found.end());
    std::inplace_merge(found.begin(), found.begin() + sorted, found.end(),
                       [](const auto& a, const auto& b) { return a.first < b.first; });
  }
  return found;
}

std::vector<SharedChange> ChangeHistory::changes_of(const Key& key) const {
  std::vector<SharedChange> changes;
  for (const auto& [order, change] : in_order(key)) changes.push_back(change_in(change->kept.item));
  return changes;
}

ChangeHistory::Replayed ChangeHistory::replay(const Key& key) {
  Replayed result;
  work_.add(key.database, copy_of_entry(before(key), key.name));
  base::LongLoop loop;
  for (const auto& [order, change] : in_order(key)) {
    result.changes.push_back(change_in(change->kept.item));
    if (!work_.apply(result.changes.back(), change->time_ms) && order.stamp.region == self_) {
      refused_(key, order.stamp.hlc);
    }
    loop.step_over(change->kept.item.size());
  }
  result.value = copy_of_entry(work_.find(key.database, key.name), key.name);
  work_.erase(key.database, key.name);
  return result;
}

// --- Forgetting.

bool ChangeHistory::fold(Hlc until, size_t keep_bytes, TimeSlice& time) {
  while (bytes_ > keep_bytes || keep_bytes == 0) {
    std::pair<const RegionId, Queue>* oldest = nullptr;
    for (auto& each : queues_) {
      if (each.second.changes.empty() || each.second.changes.front().stamp > until) continue;
      if (oldest == nullptr ||
          each.second.changes.front().stamp < oldest->second.changes.front().stamp) {
        oldest = &each;
      }
    }
    if (oldest == nullptr) break;
    const size_t bytes = oldest->second.changes.front().kept.item.size();
    fold_first(oldest->first, oldest->second);
    if (time.over(1 + bytes / 256)) return false;
  }
  return true;
}

// The keys were last used a round trip ago, and have left the processor's caches. Those of the next
// batch are loaded now, so that this one's tell where their slots and values are.
void ChangeHistory::prefetch_first(const Queue& queue) const {
  if (queue.changes.size() < 2 * kFoldedTogether) return;
  std::array<std::string_view, kFoldedTogether> names;
  size_t count = 0;
  const int database = queue.changes.front().key->database;
  for (size_t i = 0; i < kFoldedTogether; ++i) {
    prefetch_history_key(queue.changes[kFoldedTogether + i].key);
    const Key& key = *queue.changes[i].key;
    keys_.prefetch(key.hash);
    if (key.has_before && key.database == database) names[count++] = key.name;
  }
  before_.keyspace().prefetch(database, {names.data(), count});
}

void ChangeHistory::fold_first(RegionId region, Queue& queue) {
  if (queue.first % kFoldedTogether == 0) prefetch_first(queue);
  const Change& change = queue.changes.front();
  Key& key = *change.key;
  cutoff_ = std::max(cutoff_, change.stamp);
  // A clean key's last change needs no applying: clients see the result.
  const bool counts = Order{{change.stamp, region}, queue.first} > key.overwritten;
  if (counts && (key.changes > 1 || key.dirty()) &&
      !before_.apply(change_in(change.kept.item), change.time_ms) && region == self_ &&
      key.dirty()) {
    refused_(key, change.stamp);
  }
  if (!change.kept.plain_add && !change.kept.item.empty()) --key.other_than_adds;
  --key.changes;
  bytes_ -= kBytesPerChange + change.kept.item.size() + change.kept.held_bytes;
  queue.changes.pop_front();
  ++queue.first;
  release(key);
}

const ChangeHistory::Key* ChangeHistory::next(Walk& walk) {
  for (auto& [region, queue] : queues_) {
    uint64_t& index = walk.next[region];
    for (index = std::max(index, queue.first); index < queue.first + queue.changes.size();) {
      Key& key = *queue.changes[index++ - queue.first].key;
      if (std::exchange(key.visit, walk.number) != walk.number) return &key;
    }
  }
  return nullptr;
}

bool ChangeHistory::reclaim() {
  constexpr size_t kEntriesAtOnce = 4096;
  constexpr size_t kKeptSlots = 4096;
  if (keys_.empty() && keys_.capacity() > kKeptSlots) keys_.rehash(0);
  bool more = before_.reclaim(kEntriesAtOnce);
  more |= work_.reclaim(kEntriesAtOnce);
  if (discarded_.empty()) return more;
  // Every key goes with its last change.
  auto& [keys, queues] = discarded_.back();
  for (size_t left = kEntriesAtOnce; left > 0 && !queues.empty(); --left) {
    std::deque<Change>& changes = queues.begin()->second.changes;
    if (changes.empty()) {
      queues.erase(queues.begin());
      continue;
    }
    Key& key = *changes.front().key;
    if (--key.changes == 0) erase(keys, key);
    changes.pop_front();
  }
  if (queues.empty()) discarded_.pop_back();
  return true;
}

}  // namespace kvorum::server
