// Notices which changes of this region lose, and reports each once, also across failovers: a new
// leader first reads from the backlog what the old one knew. Belongs to the loop.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/host/time_slice.h"
#include "server/engine/node.h"
#include "server/regions/backlog/backlog_cursor.h"
#include "server/regions/merge/conflict_list.h"
#include "server/regions/merge/own_writes.h"
#include "server/regions/state/alarms.h"
#include "server/regions/state/ledger.h"

namespace kvorum::server {

class ConflictWatch {
 public:
  // `reads_backlog`: there may be changes in it.
  ConflictWatch(Node& node, const Ledger& ledger, OwnNote& note, RegionAlarms& alarms,
                bool reads_backlog);

  // Nothing may arrive before this is true.
  [[nodiscard]] bool ready() const { return own_writes_ != nullptr; }
  // False: it may overwrite changes so old that they have not been read yet. REQUIRES: ready().
  [[nodiscard]] bool can_judge(const storage::RegionRecord& record) const {
    return cursor_ == nullptr || record.items.empty() ||
           record.seen[ledger_.self()] >= known_after_;
  }
  // True: there is more to read at once.
  bool read_backlog(TimeSlice& time);

  // A change of the open record; it counts when that is sealed.
  void note_own(const storage::SharedChange& change) {
    if (ready()) own_writes_->stage(change);
  }
  void record_ends(bool sealed);
  // REQUIRES: ready().
  void prefetch(uint8_t database, std::string_view key) { own_writes_->prefetch(database, key); }
  // Call these before the key changes. They may add to the open record, or open one.
  void note_arrived(const storage::RegionRecord& record, const storage::Item& item);
  void note_refused(uint8_t database, std::string_view key, storage::Hlc stamp);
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

  Node& node_;
  const Ledger& ledger_;
  RegionAlarms& alarms_;
  ConflictList list_;
  // After an absence has begun, the backlog is read twice: its end for the regions that are
  // present, and then all of it.
  std::unique_ptr<OwnWrites> own_writes_, read_writes_;
  std::unique_ptr<BacklogCursor> cursor_;
  storage::Hlc known_after_{0};
  bool reads_end_ = false;
};

}  // namespace kvorum::server
