// A region's stored state about all regions: four strings in the system database. The leader writes
// them with ordinary effects, so undo, snapshots and digests need no code for them.
// docs/internals/wal-format.md has the encoding. Plain values, any thread.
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
// A list of the newest conflicts (conflict.h), and the total number of conflicts.
inline constexpr std::string_view kConflictsKey = "regions-conflicts";
inline constexpr std::string_view kConflictCountKey = "regions-conflict-count";
// In decimal, a format version that all regions have. The primary writes it for all.
inline constexpr std::string_view kRegionVersionKey = "regions-version";
// Exists from the last region's REGION LEAVE until it is told to join, or gets REGION CREATE. The
// option region-join is ignored meanwhile.
inline constexpr std::string_view kRegionLeftKey = "regions-left";

// 1 to 64 letters, digits, dots, dashes and underscores.
[[nodiscard]] bool is_region_name(std::string_view name);

struct Region {
  RegionId id{0};
  std::string name;
  RandomId incarnation{};  // the random identity of the region's cluster
  RegionStamp admitted;    // the record that has admitted it; zeros for the first region
  bool removed = false;
  // The removal is complete: no more records of the region can arrive.
  bool gone = false;
  std::vector<RegionId> removal_confirmed_by =
      {};  // the regions that have reported closing their links to it

  bool operator==(const Region&) const = default;
};

// A region's stage in its life cycle. The numbers are part of the format.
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
  // Ignores removed regions.
  [[nodiscard]] const Region* find(std::string_view name) const;
  [[nodiscard]] std::string_view name_of(RegionId id) const;
  // The number of regions, including those whose removal is not complete.
  [[nodiscard]] size_t count() const;
  // This region was removed or rolled back.
  [[nodiscard]] bool stopped() const { return stage > RegionStage::kMember; }
  [[nodiscard]] RegionId primary() const { return homes[kShortOfSystem]; }
  [[nodiscard]] bool is_shared(int database) const {
    return database < kLowDatabases && homes[static_cast<size_t>(database)] == kNoRegion;
  }

  RandomId federation{};  // drawn by REGION CREATE; the same in all its regions
  RegionId self{0};
  RegionStage stage = RegionStage::kCopying;
  std::vector<Region> regions;  // by rising id
  std::array<RegionId, kLowDatabases + 1>
      homes{};  // the writers, by short_number(); kNoRegion: all
  // The records that the initial copy included, if this region joined. When they arrive again, only
  // their changes of shared keys are applied, and only those after RegionMark::settled.
  VersionVector copied;

  bool operator==(const RegionTable&) const = default;
};

// Which records of other regions this region has. `logged` and `shown` have no entry for itself.
struct RegionProgress {
  // The vector and time in a region's newest record.
  struct Heard {
    VersionVector seen;
    ExpiryMs time_ms = 0;
    bool operator==(const Heard&) const = default;
  };

  // A joiner makes its first record when it has caught up.
  [[nodiscard]] bool has_joined(RegionId region) const { return logged[region] != Hlc{0}; }

  VersionVector logged;
  // The records whose changes clients can see. Behind `logged` only during a long merge.
  VersionVector shown;
  absl::btree_map<RegionId, Heard> heard;

  bool operator==(const RegionProgress&) const = default;
};

// A place in this region's log, from which its region records can be read.
struct Checkpoint {
  Lsn lsn{0};            // the last record before the checkpoint
  Hlc hlc{0};            // that record's stamp
  VersionVector vector;  // all region records before it, this region's too

  bool operator==(const Checkpoint&) const = default;
};

struct RegionMark {
  // The *mark*: all regions have all records up to this stamp. A shared key's value as of the mark
  // is its *base*, from which later changes are replayed.
  Hlc settled{0};
  // The start of the *backlog*, the log kept for other regions. Every region has all before it.
  Checkpoint floor;
  // A later starting point, sufficient for the regions that were reachable when it was saved.
  Checkpoint resume;
  int base_table = kFirstBaseTable;
  // Per database. A shared key without an entry in the base table is its own base if its stamp is
  // at most this one; otherwise it counts as missing at the mark.
  std::array<Hlc, kLowDatabases> unchanged_until{};

  bool operator==(const RegionMark&) const = default;
};

struct StoredTime {
  // The newest time of day that the leader was sure of.
  int64_t time_ms = 0;
  // By how much stamps run ahead of the time of day.
  int64_t stamps_ahead_ms = 0;
  // If the leader's clock is unconfirmed: it has gone by that clock since this stamp (0: it does
  // not say), and the clock now shows `unconfirmed_ms`.
  Hlc doubted_until{0};
  int64_t unconfirmed_ms = 0;
};

// The key of a base in its table. With `missing`, the key of the marker "did not exist".
[[nodiscard]] std::string base_key(int database, std::string_view key, bool missing = false);
inline constexpr uint8_t kMissingBaseFlag = 0x80;  // in the first byte, with the database

[[nodiscard]] std::string encode(const RegionTable& table);
[[nodiscard]] std::string encode(const RegionProgress& progress);
[[nodiscard]] std::string encode(const RegionMark& mark);
[[nodiscard]] std::string encode(const StoredTime& time);
// The decoders return nullopt for malformed bytes.
[[nodiscard]] std::optional<StoredTime> decode_stored_time(std::string_view bytes);
[[nodiscard]] std::optional<RegionTable> decode_region_table(std::string_view bytes);
[[nodiscard]] std::optional<RegionProgress> decode_region_progress(std::string_view bytes);
[[nodiscard]] std::optional<RegionMark> decode_region_mark(std::string_view bytes);

}  // namespace kvorum::storage
