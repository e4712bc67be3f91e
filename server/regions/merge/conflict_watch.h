// Detects this region's changes that lose to other regions' changes, and reports each once, even
// across failovers: a new leader first restores the state from the backlog, the log kept for other
// regions. Belongs to the loop.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "server/regions/backlog/backlog_cursor.h"
#include "server/regions/merge/conflict_list.h"
#include "server/regions/merge/own_writes.h"
#include "server/regions/state/alarms.h"
#include "server/regions/state/ledger.h"

namespace kvorum::server {

class ConflictWatch {
 public:
  // `reads_backlog`: the backlog may hold changes of shared keys, and must be read first.
  ConflictWatch(TaskContext& task, const Ledger& ledger, OwnNote& note, RegionAlarms& alarms,
                bool reads_backlog);

  // Other regions' records must not be merged until this is true.
  [[nodiscard]] bool ready() const { return own_writes_ != nullptr; }
  // False if `record` may overwrite changes not yet read from the backlog. REQUIRES: ready().
  [[nodiscard]] bool can_judge(const storage::RegionRecord& record) const {
    return cursor_ == nullptr || record.items.empty() ||
           record.seen[ledger_.self()] >= known_after_;
  }
  // True: there is more to read at once.
  bool read_backlog(TimeSlice& time);

  // Notes a change of this region in the open record. It counts once the record is sealed.
  void note_own(const storage::SharedChange& change) {
    if (ready()) own_writes_->stage(change);
  }
  void record_ends(bool sealed);
  // REQUIRES: ready().
  void prefetch(int database, std::string_view key) { own_writes_->prefetch(database, key); }
  // Call these before the key changes. They may add to the open record, or open one.
  void note_arrived(const storage::RegionRecord& record, const storage::Item& item);
  void note_refused(int database, std::string_view key, storage::Hlc stamp);
  // See OwnWrites::changed_in_part. REQUIRES: ready().
  bool changed_in_part(const storage::Effect& effect, const storage::RegionRecord& record) {
    return own_writes_->changed_in_part(effect.database, effect.key, record);
  }
  // See ConflictList::save.
  void save() { list_.save(); }

  void tick();
  [[nodiscard]] size_t memory_bytes() const { return ready() ? own_writes_->memory_bytes() : 0; }

 private:
  void begin_reading(const storage::Checkpoint& from);
  void remember(const storage::RegionRecord& record);

  TaskContext& task_;
  const Ledger& ledger_;
  RegionAlarms& alarms_;
  ConflictList list_;
  // read_writes_ is filled from the backlog, and then replaces own_writes_. If a region is absent,
  // that happens twice: from RegionMark::resume, which suffices for the others, and then in full.
  std::unique_ptr<OwnWrites> own_writes_, read_writes_;
  std::unique_ptr<BacklogCursor> cursor_;
  storage::Hlc known_after_{0};
  bool reads_end_ = false;
};

}  // namespace kvorum::server
