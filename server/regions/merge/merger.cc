#include "server/regions/merge/merger.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/regions/state/shown_effect.h"

namespace kvorum::server {

using storage::ChangeKind;
using storage::Effect;
using storage::EffectKind;
using storage::Entry;
using storage::Hlc;
using storage::RegionStamp;
using storage::SharedChange;

namespace {

// So many changes are replayed in about five milliseconds.
constexpr uint32_t kChangesReplayedAtOnce = 20'000;
constexpr int64_t kMergerPatienceUs = 1'000'000;
constexpr std::string_view kLongValueName = "long value";

// Where no other region is left, and all that came is shown, no change can be late.
bool needs_backlog(const Node& node, const Ledger& ledger) {
  return node.region_status().shared != 0 &&
         (ledger.table.count() > 1 || ledger.progress.shown != ledger.progress.logged);
}

bool is_small_counter(const Entry* entry) {
  constexpr size_t kMostDigits = 18;
  return entry == nullptr || (entry->type() == storage::ValueType::kString &&
                              entry->expiry_ms() == 0 && entry->string().size() <= kMostDigits);
}

}  // namespace

Merger::Merger(Node& node, Ledger& ledger, OwnNote& note, RegionAlarms& alarms)
    : node_(node),
      ledger_(ledger),
      note_(note),
      alarms_(alarms),
      bases_(node.keys().changes(), ledger.mark),
      conflicts_(node, ledger, note, alarms, needs_backlog(node, ledger)),
      history_(node.keys().changes(), bases_, ledger.self(),
               node.region_status().shared == 0 ? ledger.mark.settled : node.log().last_hlc(),
               [this](const ChangeHistory::Key& key, Hlc stamp) {
                 conflicts_.note_refused(key.database, key.name, stamp);
               }),
      must_rebuild_(needs_backlog(node, ledger)),
      began_us_(node.clock().monotonic_us()),
      clean_us_(began_us_) {}

// --- This region's changes.

bool Merger::change(SharedChange change) {
  const uint8_t database = change.effect.database;
  const auto tag = static_cast<uint8_t>(change.kind);
  const storage::Keyspace& keyspace = node_.keyspace();
  note_.open();
  conflicts_.note_own(change);
  if (change.kind == ChangeKind::kOverwrite) {
    change.seen_expiry_ms = 0;
    stage(change, nullptr);
    return note_.apply_as_item(change.effect, tag, 0);
  }
  const int64_t now_ms = node_.clock().now_ms();
  const Entry* const entry = keyspace.find(database, change.effect.key);
  const bool due = entry != nullptr && entry->expires_by(now_ms);
  change.seen_expiry_ms = entry == nullptr || due ? 0 : entry->expiry_ms();
  const bool frees =
      change.kind == ChangeKind::kDeleteIfDue || change.kind == ChangeKind::kEvictIfDue;
  if (due && !frees) node_.publications().notify('x', "expired", change.effect.key, database);
  stage(change, entry);
  bool changed = false, noted = false, emptied = false;
  storage::resolve(change, now_ms, entry, keyspace.hash_seed(), [&](const Effect& effect) {
    if (!std::exchange(changed, true)) bases_.save(database, entry);
    if (&effect == &change.effect && !std::exchange(noted, true)) {
      emptied |= note_.apply_as_item(effect, tag, change.seen_expiry_ms);
    } else {
      emptied |= node_.keys().changes().apply_here(effect);
    }
  });
  if (!noted) note_.add(change);
  return emptied;
}

void Merger::stage(const SharedChange& change, const Entry* entry) {
  if (must_rebuild_) return;  // it will be read from the log
  ChangeHistory::Key& key = history_.key(change.effect.database, change.effect.key);
  Staged& staged = staged_.emplace_back();
  staged.key = &key;
  const bool overwrites = change.kind == ChangeKind::kOverwrite;
  if (!overwrites) {
    storage::append_item(change, staged.item);
    staged.plain_add = is_plain_add(change);
    if (!key.staged.value_or(key.has_before)) staged.before = copy_of_entry(entry, key.name);
  }
  key.staged = !overwrites;
}

void Merger::record_ends(bool sealed) {
  conflicts_.record_ends(sealed);
  if (staged_.empty()) return;
  if (!sealed) {
    // A key may be there several times, and must be released once.
    std::erase_if(staged_, [](const Staged& each) {
      return !std::exchange(each.key->staged, std::nullopt).has_value();
    });
    for (const Staged& each : staged_) history_.release(*each.key);
    return staged_.clear();
  }
  const RegionStamp stamp{node_.log().open(node_.clock().now_ms()), ledger_.self()};
  const auto time_ms = static_cast<storage::ExpiryMs>(node_.log().time_ms());
  base::LongLoop loop;
  for (Staged& each : staged_) {
    ChangeHistory::Key& key = *each.key;
    key.staged.reset();
    if (each.item.empty()) {
      history_.add_shown_overwrite(key, stamp);
    } else {
      if (each.before.has_value()) history_.set_before(key, *std::move(each.before));
      history_.add(key, stamp, time_ms, std::move(each.item), each.plain_add);
    }
    loop.step();
  }
  staged_.clear();
}

// --- Those of other regions.

// A rebuild mostly takes milliseconds. Waiting for it keeps arriving transactions whole.
bool Merger::takes_arrivals() const {
  return conflicts_.ready() &&
         (!must_rebuild_ || node_.clock().monotonic_us() - began_us_ > kMergerPatienceUs);
}

bool Merger::commutes(const ChangeHistory::Key& key, const SharedChange& change,
                      const Entry* entry) const {
  constexpr uint32_t kMostAdds = 1 << 26;
  return is_plain_add(change) && key.other_than_adds == 0 && key.changes < kMostAdds &&
         is_small_counter(entry) && is_small_counter(history_.before(key));
}

void Merger::arrive(const storage::RegionRecord& record, const storage::Item& item) {
  conflicts_.note_arrived(record, item);
  if (item.kind != storage::ItemKind::kChange || must_rebuild_) return;
  if (record.stamp <= history_.floor()) return begin_rebuild();
  const SharedChange& change = item.change;
  const uint8_t database = change.effect.database;
  const RegionStamp stamp{record.stamp, record.origin};
  ChangeHistory::Key& key = history_.key(database, change.effect.key);
  const bool newest = stamp >= key.newest, was_dirty = key.dirty();
  if (change.kind == ChangeKind::kOverwrite && newest) {
    history_.add_shown_overwrite(key, stamp);
    if (change.effect.kind == EffectKind::kSet || node_.keyspace().find(database, key.name)) {
      show_effect(node_, change.effect);
    }
  } else if (change.kind == ChangeKind::kOverwrite) {
    history_.add_overwrite(key, stamp, change);
  } else if (stamp >= key.overwritten.stamp) {
    const Entry* const entry = node_.keyspace().find(database, key.name);
    if (!key.has_before) history_.set_before(key, copy_of_entry(entry, key.name));
    if (!was_dirty && (newest || commutes(key, change, entry))) {
      bool changed = false;
      storage::resolve(change, record.time_ms, entry, node_.keyspace().hash_seed(),
                       [&](const Effect& effect) {
                         if (!std::exchange(changed, true)) bases_.save(database, entry);
                         show_effect(node_, effect);
                       });
    } else {
      history_.make_dirty(key);
    }
    history_.add(key, stamp, record.time_ms, base::copy_of_long(item.bytes), is_plain_add(change));
  }
  if (key.dirty() && !was_dirty) late_.push_back(&key);
}

void Merger::end_arrivals() {
  uint64_t replayed = 0;
  for (ChangeHistory::Key* key : late_) {
    if (!key->dirty() || replayed + key->changes > kChangesReplayedAtOnce) continue;
    replayed += key->changes;
    show_replayed(*key);
  }
  late_.clear();
  conflicts_.save();
  if (!merging()) ledger_.progress.shown = ledger_.progress.logged;
}

// --- Showing.

bool Merger::show_replayed(ChangeHistory::Key& key) {
  const ChangeHistory::Replayed replayed = history_.replay(key);
  const Entry* const entry = node_.keyspace().find(key.database, key.name);
  const uint64_t seed = node_.keyspace().hash_seed();
  bool changed = false;
  if (!storage::same_value(entry, replayed.value.get(), seed) &&
      !storage::diff_values(entry, replayed.value.get(), replayed.changes, {key.database, key.name},
                            seed, [&](const Effect& effect) {
                              if (!std::exchange(changed, true)) bases_.save(key.database, entry);
                              show_effect(node_, effect);
                            })) {
    if (!long_value_.has_value()) {
      mover_ = nullptr;  // it uses the spare table too
      long_value_ = LongValue{key.database, key.name, storage::ValuePieces(*replayed.value, seed)};
    }
    return false;
  }
  history_.make_clean(key);
  return true;
}

// While a link is behind, its next changes would make the same keys dirty again.
bool Merger::show_dirty(bool behind, TimeSlice& time) {
  const int64_t now_us = node_.clock().monotonic_us();
  if (long_value_.has_value()) return write_long_value(time);
  if (history_.any_dirty() && behind && now_us - clean_us_ < kMergerPatienceUs) return false;
  while (ChangeHistory::Key* const key = history_.next_dirty()) {
    // fold() shortens its changes first, as far as it can.
    if (key->changes > kChangesReplayedAtOnce && !std::exchange(hot_, true)) return true;
    const size_t steps = 4 + key->changes, bytes = node_.log().open_bytes();
    if (!show_replayed(*key)) return true;
    history_.release(*key);
    if (time.over(steps + (node_.log().open_bytes() - bytes) / 256)) break;
  }
  if (history_.any_dirty()) return true;
  hot_ = false;
  clean_us_ = now_us;
  if (ledger_.progress.shown != ledger_.progress.logged) {
    ledger_.progress.shown = ledger_.progress.logged;
    ledger_.save_progress();
  }
  return false;
}

// Nothing is folded meanwhile. So the key's changes still include all that the copy lacks.
bool Merger::write_long_value(TimeSlice& time) {
  constexpr size_t kPieceBytes = size_t{128} << 10;
  const storage::EffectTarget copy{bases_.spare_table(), kLongValueName};
  const auto write = [this](const Effect& effect) { node_.keys().changes().apply_here(effect); };
  while (long_value_->pieces.write_some(copy, kPieceBytes, write)) {
    if (time.over(kPieceBytes)) return true;
  }
  ChangeHistory::Key& key = history_.key(long_value_->database, long_value_->key);
  long_value_.reset();
  const storage::Keyspace& keyspace = node_.keyspace();
  const ChangeHistory::Replayed replayed =
      key.dirty() ? history_.replay(key) : ChangeHistory::Replayed();
  if (replayed.value != nullptr &&
      storage::diff_values(keyspace.find(copy.database, copy.key), replayed.value.get(),
                           replayed.changes, copy, keyspace.hash_seed(), write)) {
    bases_.save(key.database, keyspace.find(key.database, key.name));
    show_effect(node_, {.kind = EffectKind::kCopy,
                        .database = copy.database,
                        .other_database = key.database,
                        .key = copy.key,
                        .other_key = key.name});
    history_.make_clean(key);
  }
  history_.release(key);
  write({.kind = EffectKind::kFlush, .database = copy.database});
  return true;
}

// --- Work between the commands.

bool Merger::work(bool behind, TimeSlice& time) {
  bool more = conflicts_.read_backlog(time);
  if (must_rebuild_ && conflicts_.ready()) more |= rebuild(behind, time);
  if (!must_rebuild_) {
    const bool folded = fold(time);
    more |= !folded;
    if (folded || !hot_) more |= show_dirty(behind, time);
    if (folded) more |= move_mark(time);
  }
  conflicts_.save();
  seal_shown_effects(node_);
  return history_.reclaim() || more;
}

void Merger::begin_rebuild() {
  must_rebuild_ = true;
  rebuild_ = nullptr;
  mover_ = nullptr;
  long_value_.reset();
  late_.clear();
}

size_t Merger::most_history_bytes() const {
  constexpr size_t kLeastExtraBytes = size_t{16} << 20;
  const size_t limit = node_.options().values().region_history_memory;
  return limit + std::max(limit, kLeastExtraBytes);
}

bool Merger::rebuild(bool behind, TimeSlice& time) {
  const int64_t now_us = node_.clock().monotonic_us();
  if (now_us < next_rebuild_us_ || (ledger_.is_member() && ledger_.newest_own() == Hlc{0})) {
    return false;
  }
  if (rebuild_ == nullptr) rebuild_ = std::make_unique<Rebuild>(node_, ledger_, history_);
  const size_t limit = node_.options().values().region_history_memory;
  const Rebuild::State state =
      rebuild_->step(behind ? limit : (limit + most_history_bytes()) / 2, time);
  if (state == Rebuild::State::kWorks || state == Rebuild::State::kWaits) {
    return state == Rebuild::State::kWorks;
  }
  if (state == Rebuild::State::kFailed) {
    alarms_.raise("rebuild", base::concat("changes of other regions cannot be merged, as the "
                                          "backlog cannot be read here: ",
                                          rebuild_->status().message()));
    next_rebuild_us_ = now_us + kMergerPatienceUs;
  }
  rebuild_ = nullptr;
  if (state == Rebuild::State::kDone) {
    must_rebuild_ = false;
    history_.follow_clients();
  }
  return state != Rebuild::State::kFailed;
}

// Folding beyond the horizon keeps the mark from moving until the horizon has followed. Beyond the
// present regions it costs a rebuild.
bool Merger::fold(TimeSlice& time) {
  if (history_.memory_bytes() > most_history_bytes()) {
    mover_ = nullptr;
    long_value_.reset();
    if (!history_.fold(Hlc::max(), most_history_bytes(), time)) return false;
  }
  if (mover_ != nullptr || long_value_.has_value()) return true;
  const storage::Checkpoint* const settled = ledger_.settled_checkpoint();
  if (settled != nullptr && !history_.fold(settled->hlc, 0, time)) return false;
  const size_t keep_bytes = hot_ ? 0 : node_.options().values().region_history_memory;
  return history_.fold(hot_ ? ledger_.arrived_until() : ledger_.horizon_of_present(), keep_bytes,
                       time);
}

bool Merger::move_mark(TimeSlice& time) {
  constexpr int64_t kMoveIntervalUs = 1'000'000, kPartOfTime = 50;
  if (history_.any_folded_dirty() || long_value_.has_value()) {
    mover_ = nullptr;
    return false;
  }
  const int64_t now_us = node_.clock().monotonic_us();
  if (mover_ == nullptr) {
    if (now_us < next_move_us_) return false;
    const storage::Checkpoint* const to = ledger_.settled_checkpoint();
    if (to == nullptr || history_.floor() > to->hlc) return false;
    if (!history_.fold(to->hlc, 0, time) || history_.any_folded_dirty()) return true;
    mover_ = std::make_unique<MarkMover>(node_, ledger_, bases_, history_, *to, ++moves_);
    move_work_us_ = 0;
  }
  const int64_t begin_us = node_.host().stopwatch_us();
  const bool moved = mover_->step(time);
  move_work_us_ += node_.host().stopwatch_us() - begin_us;
  if (!moved) return true;
  mover_ = nullptr;
  next_move_us_ =
      now_us + std::clamp(kPartOfTime * move_work_us_, kMoveIntervalUs, 2 * kMoveIntervalUs);
  return false;
}

void Merger::tick() { conflicts_.tick(); }

bool Merger::is_settled(uint8_t database, std::string_view key) const {
  return !merging() && history_.floor() <= ledger_.horizon() && !history_.contains(database, key);
}

}  // namespace kvorum::server
