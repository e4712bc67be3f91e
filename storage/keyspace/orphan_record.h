// Finds out which of the records that a node had to drop can be merged
// (docs/internals/replication.md, Merging): those that set or delete keys whatever these were
// before. Pure functions, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "storage/disk/types.h"
#include "storage/log/record.h"

namespace kvorum::storage {

// Effects of a dropped record and the stamp that they count with. If the record had itself merged
// an older one, that is the older one's stamp.
struct OrphanRecord {
  Stamp stamp;
  std::string_view effects;
};
// REQUIRES: record.header.kind is kEffects.
[[nodiscard]] OrphanRecord orphan_record(const RecordView& record);

// True if there are only sets and deletes: blind writes, which mean the same over any other value.
// A set in the system database is not one of them, nor is any change of a base.
[[nodiscard]] bool is_blind(std::string_view effects);

// The part of a dropped log that can be merged. Left out are records that are not blind writes, and
// earlier records of the same keys: merging a SET without the FLUSHALL or EXPIRE that followed it
// would bring back what a client has removed.
struct MergeableRecords {
  std::string records;  // whole, in log order
  uint64_t kept = 0;    // how many were left out; those without effects are not counted
};
// `records`: whole and verified, in log order. Unless `allowed`, all are left out.
[[nodiscard]] MergeableRecords mergeable_records(std::string_view records, bool allowed = true);

}  // namespace kvorum::storage
