#include "server/regions/merge/replayer.h"

#include <utility>

#include "storage/regions/whole_value.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;

bool Replayer::write_difference(const ChangeHistory::Key& key,
                                const ChangeHistory::Replayed& replayed) {
  const storage::Entry* const entry = task_.keyspace().find(key.database, key.name);
  const uint64_t seed = task_.keyspace().hash_seed();
  bool changed = false;
  const auto apply = [&](const Effect& effect) {
    if (!std::exchange(changed, true)) bases_.save(key.database, entry);
    task_.changes.apply_and_notify(effect);
  };
  return storage::same_value(entry, replayed.value.get(), seed) ||
         storage::diff_values(entry, replayed.value.get(), replayed.changes,
                              {key.database, key.name}, seed, apply);
}

bool Replayer::show(ChangeHistory& history, ChangeHistory::Key& key) {
  if (write_difference(key, history.replay(key))) {
    history.make_clean(key);
    return true;
  }
  if (!long_value_.has_value()) long_value_ = LongValue{key.database, std::string(key.name)};
  return false;
}

bool Replayer::write_whole(const ChangeHistory::Key& key, const storage::Entry& value) {
  constexpr uint64_t kHeadBytes = 1024;
  // Saving the base names the key twice more.
  const uint64_t bytes = value.value_bytes() + 3 * key.name.size() + kHeadBytes;
  if (bytes > task_.changes.room_in_record()) return false;
  bases_.save(key.database, task_.keyspace().find(key.database, key.name));
  std::string rows;
  task_.changes.apply_and_notify(
      storage::set_of_whole_value(value, {key.database, key.name}, rows));
  return true;
}

// CHANGES and replicas translate each record by itself, and skip the base tables. They cannot
// follow a value that is written in pieces, so that is the last resort.
void Replayer::write_long_value(ChangeHistory& history, TimeSlice& time) {
  if (!long_value_.has_value()) return;
  LongValue& value = *long_value_;
  if (value.pieces.has_value()) return write_pieces(history, value, *value.pieces, time);
  ChangeHistory::Key& key = history.key(value.database, value.key);
  if (key.dirty()) {
    const ChangeHistory::Replayed replayed = history.replay(key);
    if (!write_difference(key, replayed) && !write_whole(key, *replayed.value)) {
      value.pieces.emplace(*replayed.value, task_.keyspace().hash_seed());
      return;
    }
    history.make_clean(key);
  }
  history.release(key);
  long_value_.reset();
}

// As nothing was folded, the key's changes still include all that the copy lacks.
void Replayer::write_pieces(ChangeHistory& history, LongValue& value, storage::ValuePieces& pieces,
                            TimeSlice& time) {
  constexpr size_t kPieceBytes = size_t{128} << 10;
  const std::string name = storage::base_key(value.database, value.key);
  const storage::EffectTarget copy{bases_.spare_table(), name};
  const auto write = [this](const Effect& effect) { task_.changes.apply_here(effect); };
  while (pieces.write_some(copy, kPieceBytes, write)) {
    if (time.over(kPieceBytes)) return;
  }
  ChangeHistory::Key& key = history.key(value.database, value.key);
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
