// Finds this region's newest record in the log. A leader usually knows it by making one, but on a
// full disk it cannot, and the others still need its backlog. Belongs to the loop.
#pragma once

#include "server/engine/host/time_slice.h"
#include "server/engine/node.h"
#include "server/regions/backlog/backlog_cursor.h"
#include "server/regions/state/ledger.h"

namespace kvorum::server {

class OwnRecordSearch {
 public:
  OwnRecordSearch(Node& node, Ledger& ledger);

  // At the end of the log it tells the ledger. True: there is more to read at once.
  bool step(TimeSlice& time);

 private:
  OwnRecordSearch(Node& node, Ledger& ledger, const storage::Checkpoint& from);

  Node& node_;
  Ledger& ledger_;
  BacklogCursor cursor_;
  storage::Hlc newest_;
};

}  // namespace kvorum::server
