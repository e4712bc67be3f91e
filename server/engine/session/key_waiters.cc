#include "server/engine/session/key_waiters.h"

#include <algorithm>
#include <vector>

#include "base/long_work.h"
#include "server/engine/session/session.h"
#include "storage/keyspace/changed_keys.h"
#include "storage/types/stream/stream.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;

namespace {

bool has_entry_after(const storage::Stream& stream, storage::StreamId id) {
  if (id >= stream.head().last_id) return false;
  if (++id.sequence == 0) ++id.ms;
  return !stream.entries(id).empty();
}

}  // namespace

KeyWaiters::Place KeyWaiters::place_of(const Blocked& wait, size_t key) {
  return {.type = wait.type,
          .group = wait.group,
          .claim_idle_ms = wait.claim_idle_ms,
          .after = key < wait.after.size() ? wait.after[key] : storage::StreamId(),
          .came_us = wait.came_us,
          .number = wait.number};
}

void KeyWaiters::add(Session& session) {
  const Blocked& wait = *session.waits_for;
  base::LongLoop loop;
  for (size_t i = 0; i < wait.keys.size(); ++i, loop.step()) {
    waiting_[wait.keys[i]].emplace(place_of(wait, i), &session);
    if (wait.claim_idle_ms.has_value()) plan_claim(wait.keys[i], 0);
  }
}

void KeyWaiters::forget(const Blocked& wait) {
  base::LongLoop loop;
  for (size_t i = 0; i < wait.keys.size(); ++i, loop.step()) {
    const auto row = waiting_.find(wait.keys[i]);
    if (row == waiting_.end()) continue;
    row->second.erase(place_of(wait, i));
    if (!row->second.empty()) continue;
    waiting_.erase(row);
    forget_claim(wait.keys[i]);
  }
}

KeyWaiters::KeyCounts KeyWaiters::count_keys() const {
  const Place first_group{.type = storage::ValueType::kStream, .group = "", .came_us = INT64_MIN};
  KeyCounts counts;
  base::LongLoop loop;
  for (const auto& [key, places] : waiting_) {
    loop.step();
    if (key.first == storage::kSystemDatabase) continue;
    ++counts.all;
    const auto place = places.lower_bound(first_group);
    if (place != places.end() && place->first.group.has_value()) ++counts.of_groups;
  }
  return counts;
}

bool KeyWaiters::has_something(int database, const storage::Entry* entry, const Place& place) {
  if (database == storage::kSystemDatabase) return entry != nullptr;  // the reply of a ONCE
  // The reader of a group that is gone gets an error.
  if (entry == nullptr || entry->type() != place.type) return place.group.has_value();
  if (place.type != storage::ValueType::kStream) return true;
  if (!place.group.has_value()) return has_entry_after(entry->as<storage::Stream>(), place.after);
  const auto group = entry->as<storage::Stream>().find_group(*place.group);
  return !group.has_value() || has_entry_after(entry->as<storage::Stream>(), group->last_id);
}

bool KeyWaiters::has_claim(const Key& key, const storage::Entry* entry, const Place& place,
                           uint64_t now_ms) {
  if (!place.claim_idle_ms.has_value() || !place.group.has_value()) return false;
  if (entry == nullptr || entry->type() != storage::ValueType::kStream) return false;
  const uint64_t idle_ms = *place.claim_idle_ms;
  const storage::Stream::NextClaim next =
      entry->as<storage::Stream>().next_claim(*place.group, idle_ms, now_ms);
  // What is delivered from now on cannot be claimed earlier, so deliveries need not be noted.
  constexpr uint64_t kShortestPauseMs = 50;
  const uint64_t due_ms = std::min(next.due_ms, now_ms + std::max(idle_ms, kShortestPauseMs));
  // A long search is followed by a pause that takes about ten times as long.
  constexpr uint64_t kEntriesPerPauseMs = 100;
  plan_claim(key, std::max(due_ms, now_ms + next.looked_at / kEntriesPerPauseMs));
  return next.due_ms <= now_ms;
}

void KeyWaiters::plan_claim(const Key& key, uint64_t due_ms) {
  const auto planned = claim_due_ms_.find(key);
  if (planned != claim_due_ms_.end() && planned->second <= due_ms) return;
  forget_claim(key);
  claim_due_ms_.emplace(key, due_ms);
  claims_by_time_.emplace(due_ms, key);
}

void KeyWaiters::forget_claim(const Key& key) {
  const auto planned = claim_due_ms_.find(key);
  if (planned == claim_due_ms_.end()) return;
  claims_by_time_.erase({planned->second, key});
  claim_due_ms_.erase(planned);
}

void KeyWaiters::note_due_claims(uint64_t now_ms) {
  while (!claims_by_time_.empty() && claims_by_time_.begin()->first <= now_ms) {
    const Key key = claims_by_time_.begin()->second;
    forget_claim(key);
    note(key.first, key.second);
  }
}

void KeyWaiters::serve(const storage::Keyspace& keyspace, uint64_t now_ms,
                       absl::FunctionRef<WaiterOutcome(Session&)> run) {
  while (!filled_.empty()) {
    const Key key = std::move(filled_.front());
    filled_.pop_front();
    known_filled_.erase(key);
    if (!serve_key(key, keyspace, now_ms, run)) return note(key.first, key.second);
  }
}

// Each run may change the table, so the next waiter is searched anew.
bool KeyWaiters::serve_key(const Key& key, const storage::Keyspace& keyspace, uint64_t now_ms,
                           absl::FunctionRef<WaiterOutcome(Session&)> run) {
  std::optional<Place> last;
  for (base::LongLoop loop;; loop.step()) {
    const auto row = waiting_.find(key);
    if (row == waiting_.end()) return true;
    const auto next = last.has_value() ? row->second.upper_bound(*last) : row->second.begin();
    if (next == row->second.end()) return true;
    last = next->first;
    const storage::Entry* entry = keyspace.find(key.first, key.second);
    if (!has_something(key.first, entry, *last) && !has_claim(key, entry, *last, now_ms)) {
      // Skips all that wait for the same, or for a later ID.
      last->after = storage::kMaxStreamId;
      last->came_us = INT64_MAX;
      continue;
    }
    // If the waiter goes on waiting after all, its key must stay planned.
    if (last->claim_idle_ms.has_value()) plan_claim(key, now_ms);
    Session& session = *next->second;
    if (session.closing()) continue;
    const WaiterOutcome again = run(session);
    if (again == WaiterOutcome::kNobody) return false;
    if (again == WaiterOutcome::kRefused) passed_over_.insert(key);
  }
}

void KeyWaiters::note_passed_over() {
  for (const Key& key : std::exchange(passed_over_, {})) note(key.first, key.second);
}

void KeyWaiters::note(int database, std::string_view key) {
  Key filled(database, key);
  if (!waiting_.contains(filled)) return;
  if (known_filled_.insert(filled).second) filled_.push_back(std::move(filled));
}

void KeyWaiters::note_all() {
  note_databases([](int) { return true; });
}

// Sorted, so that what happens does not depend on the addresses that the table hashes with.
void KeyWaiters::note_databases(absl::FunctionRef<bool(int database)> meant) {
  std::vector<Key> keys;
  for (const auto& [key, sessions] : waiting_) {
    if (meant(key.first)) keys.push_back(key);
  }
  std::sort(keys.begin(), keys.end());
  for (const Key& key : keys) note(key.first, key.second);
}

void KeyWaiters::note(const Effect& effect) {
  // Deliveries and acknowledgements give no reader of a stream anything at once.
  if (effect.kind == EffectKind::kChange && effect.type == storage::ValueType::kStream &&
      effect.event != storage::CollectionEvent::kStreamAdd &&
      effect.event != storage::CollectionEvent::kStreamDestroyGroup) {
    return;
  }
  // Nobody waits for a string or an expiry.
  if (effect.kind == EffectKind::kSplice || effect.kind == EffectKind::kSetExpiry) return;
  storage::for_each_changed_key(effect,
                                [&](int database, std::string_view key) { note(database, key); });
  if (storage::replaces_databases(effect))
    note_databases([&](int database) { return storage::replaces_database(effect, database); });
}

}  // namespace kvorum::server
