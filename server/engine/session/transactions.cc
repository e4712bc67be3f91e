#include "server/engine/session/transactions.h"

#include <algorithm>

#include "base/long_work.h"
#include "server/engine/session/session.h"
#include "storage/keyspace/changed_keys.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;

void Transactions::watch(Session& session, int database, std::string_view key) {
  WatchedKey watched{database, std::string(key)};
  std::vector<Session*>& watchers = watchers_[watched];
  if (std::find(watchers.begin(), watchers.end(), &session) != watchers.end()) return;
  watchers.push_back(&session);
  session.watches.keys_.push_back(std::move(watched));
}

void Transactions::unwatch(Session& session) {
  base::LongLoop loop;
  for (const WatchedKey& key : session.watches.keys_) {
    loop.step();
    const auto row = watchers_.find(key);
    std::erase(row->second, &session);
    if (row->second.empty()) watchers_.erase(row);
  }
  session.watches.keys_.clear();
  session.watches.touched_ = false;
  leave_queue(session);
  session.watches.turn = {};
  session.watches.expired_before.clear();
  if (touched_in_attempt_.has_value()) std::erase(*touched_in_attempt_, &session);
}

void Transactions::discard(Session& session) {
  session.multi.end();
  unwatch(session);
}

void Transactions::mark(Session& session) {
  if (std::exchange(session.watches.touched_, true)) return;
  if (touched_in_attempt_.has_value()) touched_in_attempt_->push_back(&session);
}

void Transactions::roll_back() {
  for (Session* session : *touched_in_attempt_) session->watches.touched_ = false;
}

template <class Predicate>
void Transactions::touch_where(const Predicate& changes) {
  for (const auto& [key, sessions] : watchers_) {
    if (!changes(key)) continue;
    for (Session* session : sessions) mark(*session);
  }
}

void Transactions::touch_all() {
  touch_where([](const WatchedKey&) { return true; });
}

std::span<Session* const> Transactions::watchers_of(int database, std::string_view key) const {
  const auto row = watchers_.find(WatchedKey{database, std::string(key)});
  if (row == watchers_.end()) return {};
  return row->second;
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

void Transactions::touch_key(int database, std::string_view key) {
  for (Session* session : watchers_of(database, key)) mark(*session);
}

void Transactions::touch_watched(const Effect& effect, const storage::Keyspace& keyspace) {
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
  storage::for_each_changed_key(
      effect, [&](int database, std::string_view key) { touch_key(database, key); });
  const uint32_t replaced = storage::replaced_databases(effect);
  if (replaced == 0) return;
  // A flush changes a watched key if it exists, a swap if it exists on either side.
  touch_where([&](const WatchedKey& key) {
    const auto exists_in = [&](int database) {
      return keyspace.find(database, key.second) != nullptr;
    };
    if (!(replaced >> key.first & 1)) return false;
    if (effect.kind == EffectKind::kFlush) return exists_in(key.first);
    return exists_in(effect.database) || exists_in(effect.other_database);
  });
}

}  // namespace kvorum::server
