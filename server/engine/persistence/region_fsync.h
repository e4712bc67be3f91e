// A region syncs as with `fsync always`, whatever the option says: other regions must never have a
// record that a power cut can take from this one. Belongs to the loop.
#pragma once

#include "server/engine/log/recent_records.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

// For a keyspace that is being loaded, when there is no RegionStatus yet.
[[nodiscard]] bool holds_region(const storage::Keyspace& keyspace);

// True if the last process has synced all that it has acknowledged, because it was a region to the
// end. `unapplied`: the records of its log that `keyspace` does not show.
[[nodiscard]] bool ended_as_region(const storage::Keyspace& keyspace,
                                   const RecentRecords& unapplied);

}  // namespace kvorum::server
