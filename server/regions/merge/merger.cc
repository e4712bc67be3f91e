#include "server/regions/merge/merger.h"

#include <algorithm>
#include <utility>

#include "base/text.h"

namespace kvorum::server {

using storage::ChangeKind;
using storage::Effect;
using storage::Entry;
using storage::Hlc;
using storage::RegionId;
using storage::RegionStamp;
using storage::SharedChange;

namespace {

// So many changes are replayed in about five milliseconds.
constexpr uint32_t kChangesReplayedAtOnce = 20'000;
constexpr int64_t kMergerPatienceUs = 1'000'000;

// Where no other region is left, no change can be late.
bool may_have_late_changes(const TaskContext& task, const Ledger& ledger) {
  return task.regions().shared != 0 && ledger.table().count() > 1;
}

bool is_small_counter(const Entry* entry) {
  constexpr size_t kMostDigits = 18;
  return entry == nullptr || (entry->type() == storage::ValueType::kString &&
                              entry->expiry_ms() == 0 && entry->string().size() <= kMostDigits);
}

bool is_among(const std::vector<RegionId>& regions, RegionId region) {
  return std::find(regions.begin(), regions.end(), region) != regions.end();
}

void add_once(std::vector<RegionId>& regions, RegionId region) {
  if (!is_among(regions, region)) regions.push_back(region);
}

}  // namespace

Merger::Merger(TaskContext& task, Ledger& ledger, OwnNote& note, RegionAlarms& alarms)
    : task_(task),
      ledger_(ledger),
      note_(note),
      alarms_(alarms),
      bases_(task.changes, ledger.mark()),
      conflicts_(task, ledger, note, alarms, may_have_late_changes(task, ledger)),
      replayer_(task, bases_),
      history_(
          make_history(task.regions().shared == 0 ? ledger.mark().settled : task.log.last_hlc())),
      spare_(make_history(Hlc{0})),
      must_rebuild_(may_have_late_changes(task, ledger)),
      began_us_(task.clock.monotonic_us()),
      clean_us_(began_us_) {
  for (const auto& [region, stamp] : ledger.progress().logged) {
    if (ledger.progress().shown[region] < stamp) held_.push_back(region);
  }
  must_rebuild_ |= !held_.empty();
  if (!held_.empty()) unmerged_keys_.add_all();  // only the backlog knows them
}

std::unique_ptr<ChangeHistory> Merger::make_history(Hlc cutoff) {
  return std::make_unique<ChangeHistory>(task_.changes, bases_, ledger_.self(), cutoff,
                                         [this](const ChangeHistory::Key& key, Hlc stamp) {
                                           conflicts_.note_refused(key.database, key.name, stamp);
                                         });
}

// --- This region's changes.

bool Merger::change(SharedChange change) {
  const int database = change.effect.database;
  const storage::Keyspace& keyspace = task_.keyspace();
  note_.open();
  conflicts_.note_own(change);
  if (change.kind == ChangeKind::kOverwrite) {
    windows_.note_own(change, nullptr);
    stage(change, nullptr);
    return note_.apply_as_item(change.effect, static_cast<uint8_t>(change.kind), 0);
  }
  const int64_t now_ms = task_.clock.now_ms();
  const Entry* entry = keyspace.find(database, change.effect.key);
  const bool due = entry != nullptr && entry->expires_by(now_ms);
  change.seen_expiry_ms = entry == nullptr || due ? 0 : entry->expiry_ms();
  if (due && !storage::frees_key(change.kind)) {
    task_.publications.notify('x', "expired", change.effect.key, database);
    // With an unconfirmed clock the record has an earlier time, by which no replay drops the key.
    if (!entry->expires_by(static_cast<int64_t>(task_.log.time_ms()))) {
      Merger::change({.kind = ChangeKind::kDeleteIfDue,
                      .effect = {.kind = storage::EffectKind::kSetExpiry,
                                 .database = database,
                                 .key = change.effect.key,
                                 .expiry_ms = entry->expiry_ms()}});
      entry = nullptr;
    }
  }
  windows_.note_own(change, due ? nullptr : entry);
  const auto tag = static_cast<uint8_t>(change.kind);
  stage(change, entry);
  bool changed = false, noted = false, emptied = false;
  storage::resolve(change, now_ms, entry, keyspace.hash_seed(), [&](const Effect& effect) {
    if (!std::exchange(changed, true)) bases_.save(database, entry);
    if (&effect == &change.effect && !std::exchange(noted, true)) {
      emptied |= note_.apply_as_item(effect, tag, change.seen_expiry_ms);
    } else {
      emptied |= task_.changes.apply_here(effect);
    }
  });
  if (!noted) note_.add(change);
  return emptied;
}

void Merger::stage(const SharedChange& change, const Entry* entry) {
  ChangeHistory::Key& key = history_->key(change.effect.database, change.effect.key);
  Staged& staged = staged_.emplace_back();
  staged.key = &key;
  const bool overwrites = change.kind == ChangeKind::kOverwrite;
  if (!overwrites) {
    std::string item;
    storage::append_item(change, item);
    staged.change = ChangeHistory::to_keep(change, std::move(item), entry);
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
    for (const Staged& each : staged_) history_->release(*each.key);
    return staged_.clear();
  }
  const RegionStamp stamp{task_.log.open(task_.clock.now_ms()), ledger_.self()};
  const auto time_ms = static_cast<storage::ExpiryMs>(task_.log.time_ms());
  base::LongLoop loop;
  for (Staged& each : staged_) {
    ChangeHistory::Key& key = *each.key;
    key.staged.reset();
    if (each.change.item.empty()) {
      history_->add_shown_overwrite(key, stamp);
    } else {
      if (each.before.has_value()) history_->set_before(key, *std::move(each.before));
      history_->add(key, stamp, time_ms, std::move(each.change));
    }
    loop.step();
  }
  staged_.clear();
}

// --- Those of other regions.

// A new leader's rebuild mostly takes milliseconds. Waiting for it keeps arriving transactions
// whole.
bool Merger::takes_arrivals() const {
  return conflicts_.ready() &&
         (!must_rebuild_ || task_.clock.monotonic_us() - began_us_ > kMergerPatienceUs);
}

bool Merger::commutes(const ChangeHistory::Key& key, const SharedChange& change,
                      const Entry* entry) const {
  constexpr uint32_t kMostAdds = 1 << 26;
  return is_plain_add(change) && key.other_than_adds == 0 && key.changes < kMostAdds &&
         is_small_counter(entry) && is_small_counter(history_->before(key));
}

void Merger::prefetch_arrivals(int database, std::span<const std::string_view> keys) {
  for (const std::string_view key : keys) conflicts_.prefetch(database, key);
  prefetch(database, keys);
}

void Merger::arrive(const storage::RegionRecord& record, const storage::Item& item) {
  conflicts_.note_arrived(record, item);
  if (item.kind != storage::ItemKind::kChange) return;
  windows_.note_arrived(item.change, record,
                        item.change.kind == ChangeKind::kFirstExpiry &&
                            conflicts_.changed_in_part(item.change.effect, record));
  if (!is_among(held_, record.origin) && record.stamp <= history_->cutoff()) {
    held_.push_back(record.origin);
    must_rebuild_ = true;
    mover_ = nullptr;
  }
  const SharedChange& change = item.change;
  const int database = change.effect.database;
  if (is_among(held_, record.origin)) {
    return unmerged_keys_.add(database, change.effect.key, most_history_bytes());
  }
  const RegionStamp stamp{record.stamp, record.origin};
  ChangeHistory::Key& key = history_->key(database, change.effect.key);
  const bool newest = stamp >= key.newest;
  if (change.kind == ChangeKind::kOverwrite && newest) {
    history_->add_shown_overwrite(key, stamp);
    if (change.effect.kind == storage::EffectKind::kSet ||
        task_.keyspace().find(database, key.name) != nullptr) {
      task_.changes.apply_and_notify(change.effect);
    }
  } else if (change.kind == ChangeKind::kOverwrite) {
    history_->add_overwrite(key, stamp, change);
  } else if (stamp >= key.overwritten.stamp) {
    const Entry* const entry = task_.keyspace().find(database, key.name);
    if (!key.has_before) history_->set_before(key, copy_of_entry(entry, key.name));
    if (!key.dirty() && !newest && !commutes(key, change, entry)) history_->make_dirty(key);
    history_->add(key, stamp, record.time_ms,
                  ChangeHistory::to_keep(change, base::copy_of_long(item.bytes), entry));
    bool changed = false;
    const auto apply = [&](const Effect& effect) {
      if (!std::exchange(changed, true)) bases_.save(database, entry);
      task_.changes.apply_and_notify(effect);
    };
    if (!key.dirty())
      storage::resolve(change, record.time_ms, entry, task_.keyspace().hash_seed(), apply);
  }
  const std::pair late(&key, record.origin);
  if (key.dirty() && (late_.empty() || late_.back() != late)) late_.push_back(late);
}

void Merger::end_arrivals() {
  uint64_t replayed = 0;
  for (const auto& [key, origin] : late_) {
    if (key->dirty() && !replayer_.writes_long_value() &&
        replayed + key->changes <= kChangesReplayedAtOnce) {
      replayed += key->changes;
      show(*key);
    }
    if (!key->dirty()) continue;
    add_once(unshown_, origin);
    unmerged_keys_.add(key->database, key->name, most_history_bytes());
  }
  late_.clear();
  conflicts_.save();
  raise_shown();
}

// --- Showing.

bool Merger::show(ChangeHistory::Key& key) {
  constexpr uint32_t kChangesOfLongReplay = 512;
  replays_are_long_ |= key.changes > kChangesOfLongReplay;
  if (replayer_.show(*history_, key)) return true;
  mover_ = nullptr;  // it uses the spare table too
  return false;
}

bool Merger::raise_shown() {
  if (!history_->any_dirty()) unshown_.clear();
  if (!merging()) unmerged_keys_.clear();
  bool raised = false;
  for (const auto& [region, stamp] : ledger_.progress().logged) {
    if (is_among(held_, region) || is_among(unshown_, region)) continue;
    raised |= ledger_.note_shown(region);
  }
  return raised;
}

// While a link is behind, its next changes would make the same keys dirty again.
bool Merger::show_dirty(bool behind, TimeSlice& time) {
  const int64_t now_us = task_.clock.monotonic_us();
  if (replayer_.writes_long_value()) {
    replayer_.write_long_value(*history_, time);
    return true;
  }
  if (history_->any_dirty() && behind && now_us - clean_us_ < kMergerPatienceUs) return false;
  while (ChangeHistory::Key* const key = history_->next_dirty()) {
    if (key->changes > 4 * kChangesReplayedAtOnce && !std::exchange(folds_for_replay_, true)) {
      fold_until_ = ledger_.arrived_until(held_);
      return true;
    }
    folds_for_replay_ = false;
    const size_t steps = 4 + key->changes, bytes = task_.log.open_bytes();
    if (!show(*key)) return true;
    history_->release(*key);
    if (time.over(steps + (task_.log.open_bytes() - bytes) / 256)) break;
  }
  if (history_->any_dirty()) return true;
  clean_us_ = now_us;
  if (raise_shown()) ledger_.save_progress();
  return false;
}

// --- Work between the commands.

bool Merger::work(bool behind, TimeSlice& time) {
  const bool folded = fold(time);
  bool more = !folded;
  if (folded || !folds_for_replay_) more |= show_dirty(behind, time);
  if (folded && !must_rebuild_) more |= move_mark(time);
  conflicts_.save();
  task_.changes.seal();
  more |= conflicts_.read_backlog(time);
  if (must_rebuild_ && conflicts_.ready()) more |= rebuild(behind, time);
  conflicts_.save();
  task_.changes.seal();
  more |= history_->reclaim();
  return spare_->reclaim() || more;
}

size_t Merger::most_history_bytes() const {
  constexpr size_t kLeastExtraBytes = size_t{16} << 20;
  const size_t limit = task_.options.region_history_memory;
  return limit + std::max(limit, kLeastExtraBytes);
}

bool Merger::rebuild(bool behind, TimeSlice& time) {
  const int64_t now_us = task_.clock.monotonic_us();
  if (now_us < next_rebuild_us_ || (ledger_.is_member() && ledger_.newest_own() == Hlc{0})) {
    return false;
  }
  // A new leader's rebuild is taking long, and no held change needs it.
  const bool needless = held_.empty() && now_us - began_us_ > 2 * kMergerPatienceUs;
  if (rebuild_ == nullptr) rebuild_ = std::make_unique<Rebuild>(task_, ledger_, *spare_);
  const size_t limit = task_.options.region_history_memory;
  const Rebuild::State state =
      rebuild_->step(behind ? limit : (limit + most_history_bytes()) / 2, time);
  if (!needless && (state == Rebuild::State::kWorks || state == Rebuild::State::kWaits)) {
    return state == Rebuild::State::kWorks;
  }
  if (state == Rebuild::State::kFailed) {
    alarms_.raise("rebuild", base::concat("changes of other regions cannot be merged, as the "
                                          "backlog cannot be read here: ",
                                          rebuild_->status().message()));
    next_rebuild_us_ = now_us + kMergerPatienceUs;
  } else if (state == Rebuild::State::kDone) {
    std::swap(history_, spare_);
    history_->follow_clients();
    replayer_.give_up_long_value();
    for (const RegionId region : std::exchange(held_, {})) add_once(unshown_, region);
  }
  must_rebuild_ = state != Rebuild::State::kDone && !needless;
  rebuild_ = nullptr;
  spare_->reset(Hlc{0});
  return true;
}

// What is folded beyond the horizon keeps the mark from moving until the horizon has followed, so
// that is done in rounds. What is folded beyond a region's newest record may cost a rebuild.
bool Merger::fold(TimeSlice& time) {
  constexpr int64_t kRoundUs = 1'500'000, kRoundWithoutMarkUs = 100'000;
  if (history_->memory_bytes() > most_history_bytes()) {
    mover_ = nullptr;
    replayer_.give_up_long_value();
    if (!history_->fold(Hlc::max(), most_history_bytes(), time)) return false;
  }
  if (mover_ != nullptr || replayer_.writes_long_value()) return true;
  const int64_t now_us = task_.clock.monotonic_us();
  const size_t limit = task_.options.region_history_memory;
  if (now_us >= next_fold_us_ && (replays_are_long_ || history_->memory_bytes() > limit)) {
    replays_are_long_ = false;
    fold_until_ = ledger_.arrived_until(held_);
    next_fold_us_ =
        now_us + (held_.empty() && ledger_.all_present() ? kRoundUs : kRoundWithoutMarkUs);
  }
  const storage::Checkpoint* const settled = ledger_.settled_checkpoint();
  if (!history_->fold(std::max(fold_until_, settled == nullptr ? Hlc{0} : settled->hlc), 0, time)) {
    return false;
  }
  fold_until_ = Hlc{0};
  return true;
}

bool Merger::move_mark(TimeSlice& time) {
  constexpr int64_t kMoveIntervalUs = 1'000'000;
  constexpr size_t kManyBases = 10'000;
  if (history_->any_folded_dirty() || replayer_.writes_long_value()) {
    mover_ = nullptr;
    return false;
  }
  const int64_t now_us = task_.clock.monotonic_us();
  if (mover_ == nullptr) {
    if (now_us < next_move_us_) return false;
    const storage::Checkpoint* const to = ledger_.settled_checkpoint();
    if (to == nullptr || history_->cutoff() > to->hlc) return false;
    if (!history_->fold(to->hlc, 0, time) || history_->any_folded_dirty()) return true;
    mover_ = std::make_unique<MarkMover>(task_, ledger_, bases_, *history_, *to, ++moves_);
  }
  const size_t bases = task_.keyspace().size(ledger_.mark().base_table);
  if (!mover_->step(time)) return true;
  mover_ = nullptr;
  // After each move, every busy key saves its base again.
  const int64_t longer_us = std::min(4 * kMoveIntervalUs, 800 * task_.options.region_timeout_ms);
  next_move_us_ = now_us + kMoveIntervalUs + (bases > kManyBases ? longer_us : 0);
  return false;
}

bool Merger::merges_for_long() const {
  return !held_.empty() ||
         (merging() && task_.clock.monotonic_us() - clean_us_ > kMergerPatienceUs);
}

bool Merger::is_unmerged(int database, std::string_view key) const {
  return task_.regions().is_shared(database) && unmerged_keys_.contains(database, key) &&
         (!held_.empty() || history_->is_dirty(database, key));
}

bool Merger::is_settled(int database, std::string_view key) const {
  return !merging() && history_->cutoff() <= ledger_.horizon() &&
         !history_->contains(database, key);
}

}  // namespace kvorum::server
