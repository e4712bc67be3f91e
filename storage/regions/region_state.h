// What a region's log says about the regions: four strings of the system database. The leader
// writes them with ordinary effects, so undo, snapshots and digests need no code for them.
// docs/internals/wal-format.md has the bytes. Plain values, any thread.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "storage/keyspace/effect.h"
#include "storage/regions/version_vector.h"

namespace kvorum::storage {

inline constexpr std::string_view kRegionTableKey = "regions";
inline constexpr std::string_view kRegionProgressKey = "regions-progress";
inline constexpr std::string_view kRegionMarkKey = "regions-mark";
inline constexpr std::string_view kRegionTimeKey = "regions-time";
// A list of the newest conflicts (conflict.h), and a string that counts all.
inline constexpr std::string_view kConflictsKey = "regions-conflicts";
inline constexpr std::string_view kConflictCountKey = "regions-conflict-count";
// In decimal, a format version that all regions have. The primary writes it for all.
inline constexpr std::string_view kRegionVersionKey = "regions-version";

// 1 to 64 letters, digits, dots, dashes and underscores.
[[nodiscard]] bool is_region_name(std::string_view name);

struct Region {
  RegionId id{0};
  std::string name;
  RandomId incarnation{};  // of its cluster
  RegionStamp admitted;    // the record that has admitted it; zeros for the first region
  bool removed = false;
  // Its removal is complete: no record of it can arrive any more.
  bool gone = false;
  std::vector<RegionId> removal_confirmed_by =
      {};  // the regions that have said that they take no more

  bool operator==(const Region&) const = default;
};

// How far this region is. The numbers are part of the format.
enum class RegionStage : uint8_t {
  kCopying = 1,     // it asks the primary for the data, or receives it; the table is empty
  kCatchingUp = 2,  // it has the copy, but not yet all records up to RegionTable::copied
  kMember = 3,
  kRemoved = 4,     // by another region
  kRolledBack = 5,  // it has lost records that other regions have
};

struct RegionTable {
  // Null if there is none.
  [[nodiscard]] const Region* find(RegionId id) const;
  [[nodiscard]] Region* find(RegionId id);
  // Of those that are not removed.
  [[nodiscard]] const Region* find(std::string_view name) const;
  [[nodiscard]] std::string_view name_of(RegionId id) const;
  // Of the regions that are not gone.
  [[nodiscard]] size_t count() const;
  // This region was removed or rolled back.
  [[nodiscard]] bool stopped() const { return stage > RegionStage::kMember; }
  [[nodiscard]] RegionId primary() const { return homes[kSystemDatabase]; }
  [[nodiscard]] bool is_shared(int database) const {
    return homes[static_cast<size_t>(database)] == kNoRegion;
  }

  RandomId federation{};  // drawn by REGION CREATE; the same in all its regions
  RegionId self{0};
  RegionStage stage = RegionStage::kCopying;
  std::vector<Region> regions;                       // by rising id
  std::array<RegionId, kDatabaseCount + 1> homes{};  // of each database; kNoRegion: it is shared
  // Of a region that has joined: what its copy included. Of these records only the changes of
  // shared keys are applied, and only those after RegionMark::settled.
  VersionVector copied;

  bool operator==(const RegionTable&) const = default;
};

// What this region has of the others. Neither vector has an entry for itself.
struct RegionProgress {
  // From the newest record of a region.
  struct Heard {
    VersionVector seen;
    ExpiryMs time_ms = 0;
    bool operator==(const Heard&) const = default;
  };

  // A joiner makes its first record when it has caught up.
  [[nodiscard]] bool has_joined(RegionId region) const { return logged[region] != Hlc{0}; }

  VersionVector logged;
  // Behind `logged` only during a long merge: up to here clients see all changes of shared keys.
  VersionVector shown;
  absl::btree_map<RegionId, Heard> heard;

  bool operator==(const RegionProgress&) const = default;
};

// A place in this region's log, from which its region records can be read.
struct Checkpoint {
  Lsn lsn{0};            // the last record before it
  Hlc hlc{0};            // of that record
  VersionVector vector;  // all region records before it, this region's too

  bool operator==(const Checkpoint&) const = default;
};

struct RegionMark {
  // All regions have all records up to this stamp. The bases are the shared keys as of then.
  Hlc settled{0};
  // The backlog begins here: every region has all that is before it.
  Checkpoint floor;
  // A later place, for the regions that were not absent when it was noted.
  Checkpoint resume;
  uint8_t base_table = kFirstBaseTable;
  // A shared key without an entry in the base table has itself as its base if its stamp is at most
  // this one, and else no key.
  std::array<Hlc, kDatabaseCount> unchanged_until{};

  bool operator==(const RegionMark&) const = default;
};

struct StoredTime {
  // The newest time of day that the leader was sure of.
  int64_t time_ms = 0;
  // By how much stamps run ahead of the time of day.
  int64_t stamps_ahead_ms = 0;
};

// The key of a base in its table. `missing`: of the entry that says that there was no such key.
[[nodiscard]] std::string base_key(int database, std::string_view key, bool missing = false);
inline constexpr uint8_t kMissingBaseFlag = 0x80;  // in the first byte, with the database

[[nodiscard]] std::string encode(const RegionTable& table);
[[nodiscard]] std::string encode(const RegionProgress& progress);
[[nodiscard]] std::string encode(const RegionMark& mark);
[[nodiscard]] std::string encode(const StoredTime& time);
// nullopt: the bytes are none.
[[nodiscard]] std::optional<StoredTime> decode_stored_time(std::string_view bytes);
[[nodiscard]] std::optional<RegionTable> decode_region_table(std::string_view bytes);
[[nodiscard]] std::optional<RegionProgress> decode_region_progress(std::string_view bytes);
[[nodiscard]] std::optional<RegionMark> decode_region_mark(std::string_view bytes);

}  // namespace kvorum::storage
