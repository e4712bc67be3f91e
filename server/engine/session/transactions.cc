#include "server/engine/session/transactions.h"

#include <algorithm>
#include <utility>

#include "base/long_work.h"
#include "server/engine/session/session.h"
#include "storage/keyspace/changed_keys.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;

WatchSet& Transactions::begin_watch(Session& session) {
  Watches& watches = session.watches;
  if (watches.set_ == nullptr) {
    watches.set_ = std::make_shared<WatchSet>(*this);
    watches.set_->owner = &session;
  }
  watches.newest_begin_ = watches.size();
  return *watches.set_;
}

void Transactions::replace_watches(Session& session, std::shared_ptr<WatchSet> set) {
  Watches& watches = session.watches;
  if (watches.set_ != nullptr) watches.set_->owner = nullptr;
  if (set != nullptr) set->owner = &session;
  watches.set_ = std::move(set);
  leave_queue(session);
  watches.turn = {};
  watches.expired_before.clear();
}

void Transactions::discard(Session& session) {
  session.multi.end();
  unwatch(session);
}

bool Transactions::list(const WatchedKey& key, Watcher watcher) {
  std::vector<Watcher>& watchers = watchers_[key];
  if (std::ranges::count(watchers, watcher.set, &Watcher::set) > 0) return false;
  watchers.push_back(watcher);
  return true;
}

void Transactions::unlist(const WatchedKey& key, const WatchSet& set) {
  const auto row = watchers_.find(key);
  std::erase_if(row->second, [&](const Watcher& each) { return each.set == &set; });
  if (row->second.empty()) watchers_.erase(row);
}

std::span<const Transactions::Watcher> Transactions::watchers_of(int database,
                                                                 std::string_view key) const {
  const auto row = watchers_.find(WatchedKey{database, std::string(key)});
  if (row == watchers_.end()) return {};
  return row->second;
}

size_t Transactions::watched_keys() const {
  const auto of_session = [](const Watcher& each) { return each.set->owner != nullptr; };
  return static_cast<size_t>(std::ranges::count_if(
      watchers_, [&](const auto& row) { return std::ranges::any_of(row.second, of_session); }));
}

std::span<Session* const> Transactions::queue_at(int database, std::string_view key) const {
  const auto row = queues_.find(WatchedKey{database, std::string(key)});
  if (row == queues_.end()) return {};
  return row->second;
}

void Transactions::join_queue(Session& session, int database, std::string_view key) {
  queues_[session.watches.turn.queued_at.emplace(database, key)].push_back(&session);
}

void Transactions::leave_queue(Session& session) {
  std::optional<WatchedKey>& key = session.watches.turn.queued_at;
  if (!key.has_value()) return;
  const auto row = queues_.find(*key);
  std::erase(row->second, &session);
  if (row->second.empty()) queues_.erase(row);
  key.reset();
}

// --- Changes.

template <class Visit>
void Transactions::for_each_watcher(const Visit& visit) {
  base::LongLoop loop;
  for (const auto& [key, watchers] : watchers_) {
    loop.step();
    for (const Watcher& each : watchers) visit(each);
  }
}

void Transactions::undo_above(storage::Lsn kept) {
  if (newest_change_ <= kept) return;
  newest_change_ = kept;
  for_each_watcher([&](const Watcher& each) { each.set->undo_above(each.number, kept); });
}

void Transactions::cut_above(storage::Lsn kept) {
  for_each_watcher([&](const Watcher& each) { each.set->cut_above(each.number, kept); });
}

void Transactions::lose_all() {
  for_each_watcher([](const Watcher& each) { each.set->lose(); });
}

void Transactions::note_change(std::span<const Watcher> watchers, storage::Lsn record) {
  if (!watchers.empty()) newest_change_ = std::max(newest_change_, record);
  for (const Watcher& each : watchers) each.set->note_change(each.number, record);
}

void Transactions::touch(const Effect& effect, const storage::Keyspace& keyspace,
                         storage::Lsn record) {
  // As in Redis, WATCH sees a stream's entries, not its groups and counters.
  if (effect.kind == EffectKind::kChange && effect.type == storage::ValueType::kStream) {
    using enum storage::CollectionEvent;
    const bool of_entries =
        effect.event == kStreamAdd || effect.event == kStreamTrim || effect.event == kStreamDelete;
    if (!of_entries && keyspace.find(effect.database, effect.key) != nullptr) return;
  }
  // A shared database logs the delete of a key that it lacks.
  if (effect.kind == EffectKind::kDelete && keyspace.find(effect.database, effect.key) == nullptr)
    return;
  storage::for_each_changed_key(effect, [&](int database, std::string_view key) {
    note_change(watchers_of(database, key), record);
  });
  if (!storage::replaces_databases(effect)) return;
  // A flush changes a watched key if it exists, a swap if it exists on either side.
  const auto changes = [&](const WatchedKey& key) {
    const auto exists_in = [&](int database) {
      return keyspace.find(database, key.second) != nullptr;
    };
    if (!storage::replaces_database(effect, key.first)) return false;
    if (effect.kind == EffectKind::kFlush) return exists_in(key.first);
    return exists_in(effect.database) || exists_in(effect.other_database);
  };
  for (const auto& [key, watchers] : watchers_) {
    if (changes(key)) note_change(watchers, record);
  }
}

void Transactions::touch_without_keys(const Effect& effect, storage::Lsn record) {
  storage::for_each_changed_key(effect, [&](int database, std::string_view key) {
    note_change(watchers_of(database, key), record);
  });
  if (!storage::replaces_databases(effect)) return;
  for (const auto& [key, watchers] : watchers_) {
    if (storage::replaces_database(effect, key.first)) note_change(watchers, record);
  }
}

}  // namespace kvorum::server
