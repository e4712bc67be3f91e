// Notices which changes of this region lose, and reports each once, also across failovers: a new
// leader first reads from the backlog what the old one knew. Belongs to the loop.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/node.h"
#include "server/regions/backlog/backlog_cursor.h"
#include "server/regions/merge/conflict_list.h"
#include "server/regions/merge/own_writes.h"
#include "server/regions/state/alarms.h"
#include "server/regions/state/ledger.h"
#include "server/regions/state/time_slice.h"

namespace kvorum::server {

class ConflictWatch {
 public:
  // `reads_backlog`: there may be changes in it.
  ConflictWatch(Node& node, const Ledger& ledger, OwnNote& note, RegionAlarms& alarms,
                bool reads_backlog);

  // Nothing may arrive before this is true.
  [[nodiscard]] bool ready() const { return cursor_ == nullptr; }
  // True: there is more to read at once.
  bool read_backlog(TimeSlice& time);

  // A change of the open record; it counts when that is sealed.
  void note_own(const storage::SharedChange& change) {
    if (ready()) own_writes_.stage(change);
  }
  void record_ends(bool sealed);
  // Call these before the key changes. They may add to the open record, or open one.
  void note_arrived(const storage::RegionRecord& record, const storage::Item& item);
  void note_refused(uint8_t database, std::string_view key, storage::Hlc stamp);
  // See ConflictList::save.
  void save() { list_.save(); }

  void tick();
  [[nodiscard]] size_t memory_bytes() const { return own_writes_.memory_bytes(); }

 private:
  void remember(const storage::RegionRecord& record);

  Node& node_;
  const Ledger& ledger_;
  RegionAlarms& alarms_;
  OwnWrites own_writes_;
  ConflictList list_;
  std::unique_ptr<BacklogCursor> cursor_;
};

}  // namespace kvorum::server
