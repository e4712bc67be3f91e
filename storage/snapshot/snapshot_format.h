// The blocks of a snapshot file: docs/internals/snapshot-format.md has the bytes. Pure functions,
// any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "storage/disk/types.h"
#include "storage/keyspace/effect.h"
#include "storage/log/record.h"
#include "storage/values/placement.h"

namespace kvorum::storage {

inline constexpr size_t kMaxTermEnds = 255;  // in one snapshot

inline constexpr std::string_view kSnapshotMagic = "kvsnap\r\n";
inline constexpr uint32_t kSnapshotFormatVersion = 1;
// Written only if the system database has entries, so older builds can read every other snapshot.
inline constexpr uint32_t kSnapshotFormatWithSystemDatabase = 2;
// Written only by a region, or if a table of bases has entries.
inline constexpr uint32_t kSnapshotFormatWithRegions = 3;
// Written only if a high database has entries.
inline constexpr uint32_t kSnapshotFormatWithHighDatabases = 4;
inline constexpr size_t kSnapshotBlockHeaderBytes = 24;

enum class SnapshotBlockKind : uint8_t {
  kInfo = 1,        // the first
  kEntries = 2,     // of one database
  kFooter = 3,      // the last
  kTombstones = 4,  // after the first; none where the keyspace keeps no tombstones
};

struct SnapshotBlockHeader {
  SnapshotBlockKind kind = SnapshotBlockKind::kInfo;
  int database = 0;            // kEntries
  uint32_t entries = 0;        // kEntries; kTombstones: marks
  uint32_t number = 0;         // 0, 1, 2 … in the file
  uint32_t payload_bytes = 0;  // after the header
  uint32_t payload_crc = 0;

  bool operator==(const SnapshotBlockHeader&) const = default;
};

// What a snapshot is of: its first block.
struct SnapshotInfo {
  Incarnation incarnation{};
  NodeId node{0};  // that wrote it
  uint64_t hash_seed = 0;
  Position position;             // of the cut: the last record that is in it
  Hlc hlc{0};                    // of that record; no entry's stamp is above
  uint64_t wall_ms = 0;          // Unix time when it was begun
  std::map<int, uint64_t> keys;  // in each table that has some
  std::string membership;        // in force at the cut, in the encoding of its record
  // The last record of each term before the cut's, oldest first. With them a leader can still show
  // a returning node that their committed logs differ.
  std::vector<Position> term_ends;
  bool of_region = false;  // it needs kSnapshotFormatWithRegions

  [[nodiscard]] uint64_t keys_in(int table) const;
  [[nodiscard]] uint64_t total_keys() const;
  // Without scripts, request ids and bases: what operators are shown.
  [[nodiscard]] uint64_t client_keys() const;
  bool operator==(const SnapshotInfo&) const = default;
};

struct SnapshotFooter {
  uint64_t keys = 0;
  Digest digest = 0;  // of the keyspace at the cut

  bool operator==(const SnapshotFooter&) const = default;
};

// The header's checksum begins with `seed`: the CRC of the magic for the first block, the first
// block's header checksum for all others, so that no block of another snapshot ever verifies.
using SnapshotBlockHeaderBytes = std::array<char, kSnapshotBlockHeaderBytes>;
[[nodiscard]] SnapshotBlockHeaderBytes encode_block_header(const SnapshotBlockHeader& header,
                                                           uint32_t seed);
// The checksum that encode_block_header put there.
[[nodiscard]] uint32_t block_header_crc(std::string_view bytes);
// False if the checksum or a reserved field is wrong. REQUIRES: kSnapshotBlockHeaderBytes bytes.
[[nodiscard]] bool decode_block_header(std::string_view bytes, uint32_t seed,
                                       SnapshotBlockHeader& header);

[[nodiscard]] std::string encode_snapshot_info(const SnapshotInfo& info);
enum class SnapshotInfoError : uint8_t { kNone, kMalformed, kVersion, kPartitionCount };
[[nodiscard]] SnapshotInfoError decode_snapshot_info(std::string_view payload, SnapshotInfo& info);

[[nodiscard]] std::string encode_snapshot_footer(const SnapshotFooter& footer);
[[nodiscard]] bool decode_snapshot_footer(std::string_view payload, SnapshotFooter& footer);

}  // namespace kvorum::storage
