#include "server/regions/merge/conflict_watch.h"

#include <algorithm>
#include <utility>

#include "base/text.h"

namespace kvorum::server {

using storage::Hlc;
using storage::ItemKind;

ConflictWatch::ConflictWatch(TaskContext& task, const Ledger& ledger, OwnNote& note,
                             RegionAlarms& alarms, bool reads_backlog)
    : task_(task), ledger_(ledger), alarms_(alarms), list_(task, note) {
  if (!reads_backlog) {
    own_writes_ = std::make_unique<OwnWrites>(ledger.self(), task.keyspace().hash_seed());
    return;
  }
  reads_end_ = ledger.mark().resume.lsn > ledger.mark().floor.lsn;
  known_after_ = ledger.mark().resume.vector[ledger.self()];
  begin_reading(reads_end_ ? ledger.mark().resume : ledger.mark().floor);
}

void ConflictWatch::begin_reading(const storage::Checkpoint& from) {
  read_writes_ = std::make_unique<OwnWrites>(ledger_.self(), task_.keyspace().hash_seed());
  cursor_ = std::make_unique<BacklogCursor>(task_.host, task_.log, ledger_.self(), from);
}

bool ConflictWatch::read_backlog(TimeSlice& time) {
  if (cursor_ == nullptr) return false;
  const BacklogCursor::Stop stop = cursor_->read(
      task_.log.last().lsn,
      [&](const storage::RegionRecord& record) {
        remember(record);
        time.over(1 + record.items.size() / 256);
      },
      [&time] { return time.over(); });
  if (stop == BacklogCursor::Stop::kEnough || stop == BacklogCursor::Stop::kWaits) {
    return stop == BacklogCursor::Stop::kEnough;
  }
  // If the backlog cannot be read, the links and the rebuild say so.
  if (stop == BacklogCursor::Stop::kAtEnd || !ready()) own_writes_ = std::move(read_writes_);
  read_writes_ = nullptr;
  cursor_ = nullptr;
  if (std::exchange(reads_end_, false)) begin_reading(ledger_.mark().floor);
  return true;
}

void ConflictWatch::remember(const storage::RegionRecord& record) {
  const bool own = record.origin == ledger_.self();
  storage::Item item;
  base::LongLoop loop;
  for (std::string_view items = record.items; storage::take_item(items, item); loop.step()) {
    if (item.kind == ItemKind::kChange && own) {
      read_writes_->stage(item.change);
    } else if (item.kind == ItemKind::kChange) {
      read_writes_->note_arrived(item.change, record, [](const storage::Row*, Hlc) {});
    } else if (item.kind == ItemKind::kConflict && own) {
      const std::optional<storage::Conflict> conflict = storage::decode_conflict(item.text);
      if (conflict.has_value() && conflict->winner.region == storage::kNoRegion) {
        read_writes_->take_refused(conflict->database, conflict->key, conflict->loser.hlc);
      }
    }
  }
  read_writes_->add_staged(record.stamp);
}

void ConflictWatch::record_ends(bool sealed) {
  if (!ready()) return;
  if (!sealed) return own_writes_->drop_staged();
  own_writes_->add_staged(task_.log.open(task_.clock.now_ms()));
}

void ConflictWatch::note_arrived(const storage::RegionRecord& record, const storage::Item& item) {
  if (item.kind == ItemKind::kConflict) return list_.add(item.text);
  own_writes_->note_arrived(item.change, record, [&](const storage::Row* element, Hlc own) {
    list_.report_overwritten(item.change, element, {own, ledger_.self()},
                             {record.stamp, record.origin});
  });
}

void ConflictWatch::note_refused(int database, std::string_view key, Hlc stamp) {
  if (ready() && own_writes_->take_refused(database, key, stamp)) {
    list_.report_refused(database, key, {stamp, ledger_.self()});
  }
}

void ConflictWatch::tick() {
  constexpr size_t kLeastBytes = size_t{16} << 20;
  const size_t most_bytes = std::max(
      {kLeastBytes, task_.options.region_history_memory, task_.keyspace().live_bytes() / 2});
  bool forgets_early = false;
  for (OwnWrites* writes : {own_writes_.get(), read_writes_.get()}) {
    forgets_early |= writes != nullptr && writes->forget_some(ledger_.horizon(), most_bytes);
  }
  if (forgets_early) {
    alarms_.raise("conflicts",
                  "so much was written while a region is absent that conflicts of the oldest of "
                  "these writes will not be listed; raise region-history-memory to list more");
  }
}

}  // namespace kvorum::server
