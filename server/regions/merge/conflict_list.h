// Reports this region's values that have lost to concurrent writes, and keeps the newest reports of
// all regions in a list in the system database. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/regions/state/own_note.h"
#include "storage/keyspace/shared_change.h"
#include "storage/regions/conflict.h"

namespace kvorum::server {

// Key and element names in a report are truncated to this length.
inline constexpr size_t kReportedNameBytes = size_t{64} << 10;

class ConflictList {
 public:
  ConflictList(TaskContext& task, OwnNote& note) : task_(task), note_(note) {}

  // Call both report functions before the key changes. They add to the open record, or open one.
  // Reports nothing if the winner writes the current value. `element`: see OwnWrites::Lost.
  void report_overwritten(const storage::SharedChange& winner, const storage::Row* element,
                          storage::RegionStamp loser_stamp, storage::RegionStamp winner_stamp);
  void report_refused(int database, std::string_view key, storage::RegionStamp stamp);
  // Queues an encoded report of any region for save(). REQUIRES: decode_conflict() accepts it.
  void add(std::string_view report);
  // Appends the queued reports to the stored list. Call it before the record is sealed.
  void save();

 private:
  // The entry that clients see; null if the key is missing or expired.
  [[nodiscard]] const storage::Entry* shown(int database, std::string_view key) const;
  void report(storage::Conflict conflict, const storage::Entry* entry, const storage::Row* row);

  TaskContext& task_;
  OwnNote& note_;
  std::string rows_;
  uint64_t added_ = 0;
};

// The total number of conflicts so far, and the list of the newest (null if empty).
[[nodiscard]] uint64_t conflict_count(const storage::Keyspace& keyspace);
[[nodiscard]] const storage::Entry* listed_conflicts(const storage::Keyspace& keyspace);

}  // namespace kvorum::server
