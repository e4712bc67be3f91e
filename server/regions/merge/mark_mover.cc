#include "server/regions/merge/mark_mover.h"

#include <utility>

namespace kvorum::server {

using storage::EffectKind;

MarkMover::MarkMover(TaskContext& task, Ledger& ledger, const Bases& bases, ChangeHistory& history,
                     storage::Checkpoint to, uint64_t number)
    : task_(task),
      ledger_(ledger),
      history_(history),
      to_(std::move(to)),
      table_(bases.spare_table()),
      walk_{.number = number} {
  if (task_.keyspace().size(table_) > 0) apply({.kind = EffectKind::kFlush, .database = table_});
}

void MarkMover::apply(const storage::Effect& effect) { task_.changes.apply_here(effect); }

bool MarkMover::step(TimeSlice& time) {
  constexpr size_t kPieceBytes = size_t{128} << 10;
  for (size_t steps = 0; !time.over(steps);) {
    if (pieces_.has_value()) {
      const auto write = [this](const storage::Effect& effect) { apply(effect); };
      if (!pieces_->write_some({table_, name_}, kPieceBytes, write)) pieces_.reset();
      steps = kPieceBytes;
      continue;
    }
    const ChangeHistory::Key* const key = history_.next(walk_);
    if (key == nullptr) {
      move();
      return true;
    }
    steps = 1;
    if (key->overwritten.stamp.hlc > to_.hlc) continue;
    write_base(*key);
    steps += key->changes;
  }
  return false;
}

void MarkMover::write_base(const ChangeHistory::Key& key) {
  constexpr uint64_t kWrittenWholeBytes = 512;
  const storage::Keyspace& keyspace = task_.keyspace();
  const storage::Entry* const base = history_.before(key);
  name_ = storage::base_key(key.database, key.name, /*missing=*/base == nullptr);
  if (base == nullptr) return apply({.kind = EffectKind::kSet, .database = table_, .key = name_});
  const auto write = [this](const storage::Effect& effect) { apply(effect); };
  std::vector<storage::SharedChange> changes;
  if (base->value_bytes() > kWrittenWholeBytes &&
      keyspace.find(key.database, key.name) != nullptr) {
    apply({.kind = EffectKind::kCopy,
           .database = key.database,
           .other_database = table_,
           .key = key.name,
           .other_key = name_});
    changes = history_.changes_of(key);
  }
  if (!storage::diff_values(keyspace.find(table_, name_), base, changes, {table_, name_},
                            keyspace.hash_seed(), write)) {
    pieces_.emplace(*base, keyspace.hash_seed());
  }
}

void MarkMover::move() {
  storage::RegionMark mark = ledger_.mark();
  if (task_.keyspace().size(mark.base_table) > 0) {
    apply({.kind = EffectKind::kFlush, .database = mark.base_table});
  }
  mark.settled = to_.hlc;
  mark.floor = to_;
  mark.resume = {};
  mark.base_table = table_;
  mark.unchanged_until.fill(task_.log.open(task_.clock.now_ms()));
  ledger_.set_mark(std::move(mark));
}

}  // namespace kvorum::server
