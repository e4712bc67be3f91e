#include "server/regions/merge/replayer.h"

#include <utility>

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;

bool Replayer::show(ChangeHistory& history, ChangeHistory::Key& key) {
  const ChangeHistory::Replayed replayed = history.replay(key);
  const storage::Entry* const entry = task_.keyspace().find(key.database, key.name);
  const uint64_t seed = task_.keyspace().hash_seed();
  bool changed = false;
  const auto apply = [&](const Effect& effect) {
    if (!std::exchange(changed, true)) bases_.save(key.database, entry);
    task_.changes.apply_and_notify(effect);
  };
  if (storage::same_value(entry, replayed.value.get(), seed) ||
      storage::diff_values(entry, replayed.value.get(), replayed.changes, {key.database, key.name},
                           seed, apply)) {
    history.make_clean(key);
    return true;
  }
  if (!long_value_.has_value()) {
    long_value_ =
        LongValue{key.database, std::string(key.name), storage::ValuePieces(*replayed.value, seed)};
  }
  return false;
}

// As nothing was folded, the key's changes still include all that the copy lacks.
void Replayer::write_long_value(ChangeHistory& history, TimeSlice& time) {
  constexpr size_t kPieceBytes = size_t{128} << 10;
  if (!long_value_.has_value()) return;
  const std::string name = storage::base_key(long_value_->database, long_value_->key);
  const storage::EffectTarget copy{bases_.spare_table(), name};
  const auto write = [this](const Effect& effect) { task_.changes.apply_here(effect); };
  while (long_value_->pieces.write_some(copy, kPieceBytes, write)) {
    if (time.over(kPieceBytes)) return;
  }
  ChangeHistory::Key& key = history.key(long_value_->database, long_value_->key);
  long_value_.reset();
  const storage::Keyspace& keyspace = task_.keyspace();
  const ChangeHistory::Replayed replayed =
      key.dirty() ? history.replay(key) : ChangeHistory::Replayed();
  if (replayed.value != nullptr &&
      storage::diff_values(keyspace.find(copy.database, copy.key), replayed.value.get(),
                           replayed.changes, copy, keyspace.hash_seed(), write)) {
    bases_.save(key.database, keyspace.find(key.database, key.name));
    task_.changes.apply_and_notify({.kind = EffectKind::kCopy,
                                    .database = copy.database,
                                    .other_database = key.database,
                                    .key = copy.key,
                                    .other_key = key.name});
    history.make_clean(key);
  }
  history.release(key);
  write({.kind = EffectKind::kFlush, .database = copy.database});
}

}  // namespace kvorum::server
