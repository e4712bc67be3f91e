#include "server/engine/key_waiters.h"

#include <algorithm>

#include "base/long_work.h"
#include "server/engine/session.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;

void KeyWaiters::add(Session& session, const std::vector<Key>& keys) {
  base::LongLoop loop;
  for (const Key& key : keys) {
    loop.step();
    std::vector<Session*>& sessions = waiting_[key];
    const auto place = std::partition_point(sessions.begin(), sessions.end(), [&](Session* other) {
      return other->waits_for->came_us <= session.waits_for->came_us;
    });
    const bool named_twice = place != sessions.begin() && place[-1] == &session;
    if (!named_twice) sessions.insert(place, &session);
  }
}

void KeyWaiters::forget(Session& session, const std::vector<Key>& keys) {
  base::LongLoop loop;
  for (const Key& key : keys) {
    loop.step();
    const auto row = waiting_.find(key);
    if (row == waiting_.end()) continue;
    std::erase(row->second, &session);
    if (row->second.empty()) waiting_.erase(row);
  }
}

std::optional<KeyWaiters::Key> KeyWaiters::take_filled() {
  if (filled_.empty()) return std::nullopt;
  Key key = std::move(filled_.front());
  filled_.pop_front();
  known_filled_.erase(key);
  return key;
}

std::vector<Session*> KeyWaiters::waiting_for(const Key& key) const {
  const auto row = waiting_.find(key);
  return row == waiting_.end() ? std::vector<Session*>() : row->second;
}

void KeyWaiters::note(int database, std::string_view key) {
  Key filled(database, key);
  if (!waiting_.contains(filled)) return;
  if (known_filled_.insert(filled).second) filled_.push_back(std::move(filled));
}

void KeyWaiters::note_all() { note_database(storage::kAllDatabases); }

// Sorted, so that what happens does not depend on the addresses that the table hashes with.
void KeyWaiters::note_database(int database) {
  std::vector<Key> keys;
  for (const auto& [key, sessions] : waiting_) {
    if (database == storage::kAllDatabases || key.first == database) keys.push_back(key);
  }
  std::sort(keys.begin(), keys.end());
  for (const Key& key : keys) note(key.first, key.second);
}

void KeyWaiters::note(const Effect& effect) {
  // Deliveries and acknowledgements give no reader of a stream anything.
  if (effect.kind == EffectKind::kChange && effect.type == storage::ValueType::kStream &&
      effect.event != storage::CollectionEvent::kStreamAdd &&
      effect.event != storage::CollectionEvent::kStreamDestroyGroup) {
    return;
  }
  switch (effect.kind) {
    case EffectKind::kSet:
    case EffectKind::kChange:
      return note(effect.database, effect.key);
    case EffectKind::kRename:
      note(effect.database, effect.key);
      return note(effect.database, effect.other_key);
    case EffectKind::kMove:
      note(effect.database, effect.key);
      return note(effect.other_database, effect.key);
    case EffectKind::kCopy:
      return note(effect.other_database, effect.other_key);
    case EffectKind::kDelete:
      return note(effect.database, effect.key);
    case EffectKind::kSwapDatabases:
      note_database(effect.database);
      return note_database(effect.other_database);
    case EffectKind::kFlush:
      return note_database(effect.database);
    case EffectKind::kSplice:
    case EffectKind::kSetExpiry:
    case EffectKind::kMerge:
    case EffectKind::kForgetTombstones:
      return;
  }
}

}  // namespace kvorum::server
