// Finds this region's newest record in the log, which links need before they can send. A new leader
// normally just writes one, but on a full disk it cannot. Belongs to the loop.
#pragma once

#include "server/regions/backlog/backlog_cursor.h"
#include "server/regions/state/ledger.h"

namespace kvorum::server {

class OwnRecordSearch {
 public:
  OwnRecordSearch(TaskContext& task, Ledger& ledger);

  // Reads on, and gives the ledger the result at the end of the log. True: more can be read now.
  bool step(TimeSlice& time);

 private:
  OwnRecordSearch(TaskContext& task, Ledger& ledger, const storage::Checkpoint& from);

  TaskContext& task_;
  Ledger& ledger_;
  BacklogCursor cursor_;
  storage::Hlc newest_;
};

}  // namespace kvorum::server
