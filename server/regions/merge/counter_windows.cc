#include "server/regions/merge/counter_windows.h"

#include <algorithm>
#include <utility>

#include "storage/regions/change_values.h"
#include "storage/regions/region_state.h"
#include "storage/values/digest.h"

namespace kvorum::server {

using storage::ChangeKind;
using storage::SharedChange;

namespace {

bool is_lasting_counter(const storage::Entry* entry) {
  return entry != nullptr && entry->type() == storage::ValueType::kString &&
         entry->expiry_ms() == 0 && storage::parse_counter(entry->string()).has_value();
}

}  // namespace

uint64_t CounterWindows::hash_of(const storage::Effect& effect) const {
  return storage::hash_key(effect.key, task_.keyspace().hash_seed() + effect.database);
}

// A client sends the expiry one round trip after the increment.
void CounterWindows::age() {
  constexpr int64_t kGenerationUs = 5'000'000;
  constexpr size_t kGenerationCounters = 50'000;
  const int64_t age_us = task_.clock.monotonic_us() - aged_us_;
  if (age_us < kGenerationUs && created_[0].size() < kGenerationCounters) return;
  aged_us_ += age_us;
  created_[1] = std::exchange(created_[0], {});
  if (age_us >= 2 * kGenerationUs) created_[1] = {};
}

void CounterWindows::note_own(SharedChange& change, const storage::Entry* entry) {
  const storage::Effect& effect = change.effect;
  forget_if_replaced(change, storage::Hlc::max());
  const bool creates = change.kind == ChangeKind::kAdd && entry == nullptr &&
                       effect.type == storage::ValueType::kString;
  const bool may_open =
      change.kind == ChangeKind::kExpiry && effect.expiry_ms != 0 && is_lasting_counter(entry);
  if (!creates && !may_open) return;
  age();
  const uint64_t hash = hash_of(effect);
  if (creates) {
    created_[0].insert(hash);
  } else if (created_[0].erase(hash) + created_[1].erase(hash) > 0) {
    change.kind = ChangeKind::kFirstExpiry;
  }
}

void CounterWindows::note_arrived(const SharedChange& change, const storage::RegionRecord& record,
                                  bool counted_unseen) {
  const storage::Effect& effect = change.effect;
  forget_if_replaced(change, record.stamp);
  if (counted_unseen && is_lasting_counter(task_.keyspace().find(effect.database, effect.key))) {
    const std::string name = storage::base_key(effect.database, effect.key);
    to_check_[name] = {.length_ms = effect.expiry_ms - record.time_ms, .opened = record.stamp};
    arrivals_.push_back({.name = name,
                         .noticed = task_.log.open(task_.clock.now_ms()),
                         .noticed_us = task_.clock.monotonic_us()});
  }
}

// Somebody has decided anew how long the key lives, unless that was before the window opened.
void CounterWindows::forget_if_replaced(const SharedChange& change, storage::Hlc stamp) {
  if (to_check_.empty()) return;
  if (change.kind != ChangeKind::kOverwrite && change.kind != ChangeKind::kKeepExpiry &&
      change.kind != ChangeKind::kExpiry) {
    return;
  }
  const auto window = to_check_.find(storage::base_key(change.effect.database, change.effect.key));
  if (window != to_check_.end() && window->second.opened <= stamp) to_check_.erase(window);
}

// The new expiry is ordered after all that was written before it, so it would also apply to the
// value of a SET that has not arrived yet. The wait is long enough for the other links to return
// after a partition. It ends, because the limiter's user is locked out meanwhile.
bool CounterWindows::any_to_check() const {
  constexpr int64_t kLongestWaitUs = 3'000'000;
  if (arrivals_.empty()) return false;
  const Arrival& oldest = arrivals_.front();
  if (task_.clock.monotonic_us() - oldest.noticed_us >= kLongestWaitUs) return true;
  const storage::Hlc noticed = oldest.noticed;
  return std::ranges::all_of(ledger_.table().regions, [&](const storage::Region& each) {
    return each.id == ledger_.self() || each.gone || ledger_.progress().shown[each.id] >= noticed;
  });
}

std::optional<SharedChange> CounterWindows::check_one(std::string& name) {
  name = std::move(arrivals_.front().name);
  arrivals_.pop_front();
  const auto checked = to_check_.extract(name);
  if (checked.empty()) return std::nullopt;
  const auto database = static_cast<uint8_t>(name.front());
  const std::string_view key = std::string_view(name).substr(1);
  if (!is_lasting_counter(task_.keyspace().find(database, key))) return std::nullopt;
  const int64_t now_ms = task_.clock.now_ms();
  return SharedChange{
      .kind = ChangeKind::kFirstExpiry,
      .effect = {.kind = storage::EffectKind::kSetExpiry,
                 .database = database,
                 .key = key,
                 .expiry_ms = now_ms + std::clamp<int64_t>(checked.mapped().length_ms, 1,
                                                           INT64_MAX - now_ms)}};
}

}  // namespace kvorum::server
