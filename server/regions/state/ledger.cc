#include "server/regions/state/ledger.h"

#include <algorithm>

#include "base/check.h"
#include "server/regions/state/stored_state.h"
#include "storage/regions/table_change.h"

namespace kvorum::server {

using storage::Checkpoint;
using storage::Hlc;
using storage::Region;
using storage::RegionId;
using storage::VersionVector;

Ledger::Ledger(TaskContext& task, storage::RegionTable table, std::function<void()> saved)
    : table_(std::move(table)),
      progress_(stored_progress(task.keyspace())),
      mark_(stored_mark(task.keyspace())),
      task_(task),
      saved_(std::move(saved)),
      began_us_(task.clock.patience_us()),
      data_vector_(progress_.logged),
      data_lsn_(task.log.last().lsn),
      table_lsn_(task.log.last().lsn) {}

void Ledger::set_stage(storage::RegionStage stage) {
  CHECK(stage >= table_.stage);
  table_.stage = stage;
  save_table();
}

void Ledger::set_mark(storage::RegionMark mark) {
  CHECK(mark.floor.lsn >= mark_.floor.lsn);
  mark_ = std::move(mark);
  save_mark();
}

void Ledger::begin_with_copy(storage::RegionTable table, const storage::RegionMark& source) {
  CHECK(table_.stage == storage::RegionStage::kCopying);
  table_ = std::move(table);
  const VersionVector& begin = source.floor.vector;
  progress_ = {.logged = begin, .shown = begin, .heard = {}};
  const Hlc now = task_.log.open(task_.clock.now_ms());
  mark_ = {.settled = source.settled, .floor = {task_.log.next().lsn, now, begin}, .resume = {}};
  mark_.unchanged_until.fill(now);
  save_progress();
  save_mark();
  save_table();
}

void Ledger::save_table() {
  task_.changes.set_system_key(storage::kRegionTableKey, encode(table_));
  table_lsn_ = task_.log.next().lsn;
  told_horizon_.reset();
  saved_();
}

void Ledger::save_progress() {
  CHECK(progress_.logged.covers(progress_.shown));
  progress_unsaved_ = false;
  task_.changes.set_system_key(storage::kRegionProgressKey, encode(progress_));
  told_horizon_.reset();
  vector_changed_ = true;
}

void Ledger::save_mark() {
  task_.changes.set_system_key(storage::kRegionMarkKey, encode(mark_));
  while (!checkpoints_.empty() && checkpoints_.front().place.lsn <= mark_.floor.lsn) {
    checkpoints_.pop_front();
  }
  passed_.erase(passed_.begin(), passed_.upper_bound(mark_.floor.lsn));
  saved_();
}

bool Ledger::change_table(storage::ItemKind kind, std::string_view text, storage::RegionStamp by) {
  const auto homes = table_.homes;
  if (!storage::change_table(table_, kind, text, by)) return false;
  // What the home has written is no change: it is the base of the changes to come.
  bool shares = false;
  for (size_t database = 0; database < mark_.unchanged_until.size(); ++database) {
    if (homes[database] == table_.homes[database] || table_.homes[database] != storage::kNoRegion) {
      continue;
    }
    mark_.unchanged_until[database] = task_.log.open(task_.clock.now_ms());
    shares = true;
  }
  if (shares) save_mark();
  if (kind == storage::ItemKind::kAdmit) {
    heard_us_[table_.regions.back().id] = task_.clock.patience_us();
  }
  save_table();
  return true;
}

// --- What this region has.

VersionVector Ledger::vector() const {
  VersionVector vector = progress_.logged;
  vector.raise(self(), newest_own_);
  return vector;
}

// This leader's first record counts as data: earlier leaders' records may have had items.
void Ledger::note_own(Hlc stamp, bool has_items) {
  CHECK(stamp > newest_own_);
  if (has_items || newest_own_ == Hlc{0}) {
    data_vector_.raise(self(), stamp);
    data_lsn_ = task_.log.next().lsn;
  }
  newest_own_ = stamp;
  vector_changed_ = true;
}

void Ledger::note_found_own(Hlc stamp) {
  data_vector_.raise(self(), stamp);
  newest_own_ = stamp;
  vector_changed_ = true;
}

void Ledger::note_arrived(const storage::RegionRecord& record) {
  CHECK(record.origin != self() && record.stamp > progress_.logged[record.origin]);
  progress_unsaved_ = true;
  progress_.logged.raise(record.origin, record.stamp);
  storage::RegionProgress::Heard& heard = progress_.heard[record.origin];
  heard.seen.raise(record.seen);
  heard.time_ms = record.time_ms;
  heard_us_[record.origin] = task_.clock.patience_us();
  if (record.items.empty()) return;
  data_vector_.raise(record.origin, record.stamp);
  data_lsn_ = task_.log.next().lsn;
}

bool Ledger::note_shown(RegionId region) {
  const bool rises = progress_.shown[region] < progress_.logged[region];
  progress_.shown.raise(region, progress_.logged[region]);
  progress_unsaved_ |= rises;
  return rises;
}

void Ledger::follow_commit() {
  CHECK(!task_.log.record_open() && !progress_unsaved_);
  // A member's vector is not whole until it knows its own newest record.
  if (is_member() && newest_own_ == Hlc{0}) return;
  const RecordLog& log = task_.log;
  if (std::exchange(vector_changed_, false)) {
    uncommitted_.emplace_back(log.last().lsn, Committed{vector(), progress_.shown})
        .second.shown.raise(self(), newest_own_);
  }
  for (; !uncommitted_.empty() && uncommitted_.front().first <= log.commit().lsn;
       uncommitted_.pop_front()) {
    committed_ = std::move(uncommitted_.front().second);
  }
}

// --- What the others have.

int64_t Ledger::silent_us(RegionId region) const {
  const auto heard = heard_us_.find(region);
  return task_.clock.patience_us() - (heard == heard_us_.end() ? began_us_ : heard->second);
}

bool Ledger::is_present(RegionId region) const {
  return silent_us(region) < 1000 * task_.options.region_timeout_ms;
}

VersionVector Ledger::known_of(RegionId region) const {
  const auto heard = progress_.heard.find(region);
  VersionVector has = heard == progress_.heard.end() ? VersionVector() : heard->second.seen;
  has.raise(region, progress_.logged[region]);
  return has;
}

Hlc Ledger::horizon() const {
  if (told_horizon_.has_value()) return std::min(*told_horizon_, newest_own_);
  Hlc horizon = Hlc::max();
  for (const Region& region : table_.regions) {
    if (region.gone) continue;
    VersionVector has = region.id == self() ? progress_.shown : known_of(region.id);
    if (region.id == self()) has.raise(self(), Hlc::max());
    for (const Region& origin : table_.regions) {
      const bool has_all_for_good = origin.gone && has[origin.id] >= progress_.logged[origin.id];
      if (!has_all_for_good) horizon = std::min(horizon, has[origin.id]);
    }
  }
  told_horizon_ = horizon;
  return std::min(horizon, newest_own_);
}

Hlc Ledger::arrived_until(std::span<const RegionId> aside) const {
  Hlc until = task_.log.last_hlc();
  for (const Region& region : table_.regions) {
    if (region.id != self() && !region.gone && is_present(region.id) &&
        std::find(aside.begin(), aside.end(), region.id) == aside.end()) {
      until = std::min(until, progress_.logged[region.id]);
    }
  }
  return until;
}

bool Ledger::all_present() const {
  return std::all_of(table_.regions.begin(), table_.regions.end(), [this](const Region& each) {
    return each.id == self() || each.gone || is_present(each.id);
  });
}

// --- Places in the log.

void Ledger::add_checkpoint() {
  constexpr size_t kMaxCheckpoints = 4096;
  if (checkpoints_.size() >= kMaxCheckpoints) {
    // The newest quarter stays, and another quarter evenly spread over the time before.
    constexpr auto kQuarter = static_cast<ptrdiff_t>(kMaxCheckpoints / 4);
    const auto newest = checkpoints_.end() - kQuarter;
    const int64_t spacing_us = 1 + (newest->made_us - checkpoints_.front().made_us) / kQuarter;
    int64_t next_us = INT64_MIN;
    const auto too_near = [&](const TimedCheckpoint& each) {
      if (each.made_us < next_us) return true;
      next_us = each.made_us + spacing_us;
      return false;
    };
    checkpoints_.erase(std::remove_if(checkpoints_.begin(), newest, too_near), newest);
  }
  const RecordLog& log = task_.log;
  CHECK(log.last_hlc() == newest_own_);
  checkpoints_.push_back({{log.last().lsn, log.last_hlc(), vector()}, task_.clock.monotonic_us()});
}

void Ledger::note_passed(storage::Lsn lsn, const VersionVector& vector) {
  passed_[lsn] = {lsn, Hlc{0}, vector};
}

const Checkpoint* Ledger::settled_checkpoint() const {
  const Hlc until = horizon();
  const auto after = std::partition_point(
      checkpoints_.begin(), checkpoints_.end(),
      [until](const TimedCheckpoint& each) { return each.place.hlc <= until; });
  return after == checkpoints_.begin() ? nullptr : &std::prev(after)->place;
}

const Checkpoint* Ledger::checkpoint_for(const VersionVector& has) const {
  const auto after = std::partition_point(
      checkpoints_.begin(), checkpoints_.end(),
      [&has](const TimedCheckpoint& each) { return has.covers(each.place.vector); });
  const Checkpoint* best = after == checkpoints_.begin() ? nullptr : &std::prev(after)->place;
  const auto consider = [&](const Checkpoint& place) {
    const bool better = (best == nullptr || place.lsn > best->lsn) && has.covers(place.vector);
    if (better) best = &place;
    return better;
  };
  consider(mark_.floor);
  if (mark_.resume.lsn > mark_.floor.lsn) consider(mark_.resume);
  for (auto each = passed_.rbegin(); each != passed_.rend() && !consider(each->second);) ++each;
  return best;
}

int64_t Ledger::lag_ms(const VersionVector& has) const {
  const Hlc own = has[self()];
  if (own >= data_vector_[self()]) return 0;
  const auto lacked =
      std::partition_point(checkpoints_.begin(), checkpoints_.end(),
                           [own](const TimedCheckpoint& each) { return each.place.hlc <= own; });
  if (lacked == checkpoints_.end()) return 0;
  return (task_.clock.monotonic_us() - lacked->made_us) / 1000;
}

}  // namespace kvorum::server
