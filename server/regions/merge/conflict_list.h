// Makes the reports of this region's lost values, and keeps the list of all regions' newest ones in
// the system database. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/engine/node.h"
#include "server/regions/state/own_note.h"
#include "storage/keyspace/shared_change.h"
#include "storage/regions/conflict.h"

namespace kvorum::server {

// A report has at most so much of a key or an element.
inline constexpr size_t kReportedNameBytes = size_t{64} << 10;

class ConflictList {
 public:
  ConflictList(Node& node, OwnNote& note) : node_(node), note_(note) {}

  // Call these before the key changes. Both add to the open record, or open one.
  // Does nothing if the winner writes what is there. `element`: see OwnWrites::Lost.
  void report_overwritten(const storage::SharedChange& winner, const storage::Row* element,
                          storage::RegionStamp loser_stamp, storage::RegionStamp winner_stamp);
  void report_refused(uint8_t database, std::string_view key, storage::RegionStamp stamp);
  // Of another region. REQUIRES: it decodes.
  void add(std::string_view report);
  // Writes what was added to the list. Call it before the record is sealed.
  void save();

 private:
  // Null if it is due.
  [[nodiscard]] const storage::Entry* shown(uint8_t database, std::string_view key) const;
  void report(storage::Conflict conflict, const storage::Entry* entry, const storage::Row* row);

  Node& node_;
  OwnNote& note_;
  std::string rows_;
  uint64_t added_ = 0;
};

// How many there have been, and the list; null if it is empty.
[[nodiscard]] uint64_t conflict_count(const storage::Keyspace& keyspace);
[[nodiscard]] const storage::Entry* listed_conflicts(const storage::Keyspace& keyspace);

}  // namespace kvorum::server
