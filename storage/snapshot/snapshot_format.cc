#include "storage/snapshot/snapshot_format.h"

#include <cstring>
#include <numeric>

#include "base/check.h"
#include "storage/disk/byte_order.h"
#include "storage/disk/crc32c.h"
#include "storage/disk/plausible.h"

namespace kvorum::storage {

namespace {

constexpr size_t kFooterBytes = 16;

template <typename Integer>
void append_integer(std::string& out, Integer value) {
  char bytes[sizeof(value)];
  store_little_endian(bytes, value);
  out.append(bytes, sizeof(bytes));
}

template <typename Integer>
[[nodiscard]] bool take_integer(std::string_view& bytes, Integer& value) {
  if (bytes.size() < sizeof(value)) return false;
  value = load_little_endian<Integer>(bytes.data());
  bytes.remove_prefix(sizeof(value));
  return true;
}

uint32_t format_of(const SnapshotInfo& info) {
  const uint64_t system_keys = info.keys[kSystemDatabase];
  if (info.of_region || info.total_keys() != info.client_keys() + system_keys) {
    return kSnapshotFormatWithRegions;
  }
  return system_keys != 0 ? kSnapshotFormatWithSystemDatabase : kSnapshotFormatVersion;
}

// For how many tables the first block has a count of keys.
size_t counted_tables(uint32_t format) {
  if (format == kSnapshotFormatWithRegions) return kTableCount;
  return format == kSnapshotFormatWithSystemDatabase ? kDatabaseCount + 1 : kDatabaseCount;
}

}  // namespace

uint64_t SnapshotInfo::client_keys() const {
  return std::accumulate(keys.begin(), keys.begin() + kDatabaseCount, uint64_t{0});
}

uint64_t SnapshotInfo::total_keys() const {
  return std::accumulate(keys.begin(), keys.end(), uint64_t{0});
}

SnapshotBlockHeaderBytes encode_block_header(const SnapshotBlockHeader& header, uint32_t seed) {
  SnapshotBlockHeaderBytes bytes{};
  store_little_endian(bytes.data() + 4, header.payload_bytes);
  store_little_endian(bytes.data() + 8, header.payload_crc);
  store_little_endian(bytes.data() + 12, header.entries);
  store_little_endian(bytes.data() + 16, header.number);
  bytes[20] = static_cast<char>(header.kind);
  bytes[21] = static_cast<char>(header.database);
  store_little_endian(bytes.data(), crc32c({bytes.data() + 4, bytes.size() - 4}, seed));
  return bytes;
}

uint32_t block_header_crc(std::string_view bytes) {
  return load_little_endian<uint32_t>(bytes.data());
}

bool decode_block_header(std::string_view bytes, uint32_t seed, SnapshotBlockHeader& header) {
  if (block_header_crc(bytes) != crc32c(bytes.substr(4), seed)) return false;
  header.payload_bytes = load_little_endian<uint32_t>(bytes.data() + 4);
  header.payload_crc = load_little_endian<uint32_t>(bytes.data() + 8);
  header.entries = load_little_endian<uint32_t>(bytes.data() + 12);
  header.number = load_little_endian<uint32_t>(bytes.data() + 16);
  header.kind = static_cast<SnapshotBlockKind>(bytes[20]);
  header.database = static_cast<uint8_t>(bytes[21]);
  return header.kind >= SnapshotBlockKind::kInfo && header.kind <= SnapshotBlockKind::kTombstones &&
         header.database < kTableCount && bytes[22] == 0 && bytes[23] == 0;
}

std::string encode_snapshot_info(const SnapshotInfo& info) {
  std::string out;
  const uint32_t format = format_of(info);
  CHECK_LE(info.term_ends.size(), kMaxTermEnds);
  append_integer(out, static_cast<uint16_t>(format));
  append_integer(out, static_cast<uint16_t>(info.term_ends.size()));
  append_integer(out, static_cast<uint32_t>(kPartitionCount));
  out.append(reinterpret_cast<const char*>(info.incarnation.data()), info.incarnation.size());
  append_integer(out, info.node.value());
  append_integer(out, info.hash_seed);
  append_integer(out, info.position.term.value());
  append_integer(out, info.position.lsn.value());
  append_integer(out, info.hlc.value());
  append_integer(out, info.wall_ms);
  for (size_t i = 0; i < counted_tables(format); ++i) append_integer(out, info.keys[i]);
  for (const Position end : info.term_ends) {
    append_integer(out, end.term.value());
    append_integer(out, end.lsn.value());
  }
  out += info.membership;
  return out;
}

SnapshotInfoError decode_snapshot_info(std::string_view payload, SnapshotInfo& info) {
  uint16_t version = 0, term_ends = 0;
  if (!take_integer(payload, version) || !take_integer(payload, term_ends)) {
    return SnapshotInfoError::kMalformed;
  }
  if (version < kSnapshotFormatVersion || version > kSnapshotFormatWithRegions ||
      term_ends > kMaxTermEnds) {
    return SnapshotInfoError::kVersion;
  }
  info.of_region = version == kSnapshotFormatWithRegions;
  uint32_t partitions = 0;
  if (!take_integer(payload, partitions)) return SnapshotInfoError::kMalformed;
  if (partitions != kPartitionCount) return SnapshotInfoError::kPartitionCount;
  if (payload.size() < info.incarnation.size()) return SnapshotInfoError::kMalformed;
  std::memcpy(info.incarnation.data(), payload.data(), info.incarnation.size());
  payload.remove_prefix(info.incarnation.size());
  uint16_t node = 0;
  uint64_t term = 0;
  uint64_t lsn = 0;
  uint64_t hlc = 0;
  bool taken = take_integer(payload, node) && take_integer(payload, info.hash_seed) &&
               take_integer(payload, term) && take_integer(payload, lsn) &&
               take_integer(payload, hlc) && take_integer(payload, info.wall_ms);
  info.keys = {};
  for (size_t i = 0; i < counted_tables(version); ++i) {
    taken = taken && take_integer(payload, info.keys[i]);
  }
  if (!taken) return SnapshotInfoError::kMalformed;
  info.node = NodeId{node};
  info.position = {Term{term}, Lsn{lsn}};
  info.hlc = Hlc{hlc};
  info.term_ends.resize(term_ends);
  for (Position& end : info.term_ends) {
    if (!take_integer(payload, term) || !take_integer(payload, lsn)) {
      return SnapshotInfoError::kMalformed;
    }
    end = {Term{term}, Lsn{lsn}};
  }
  info.membership = payload;
  return is_plausible(info.position) ? SnapshotInfoError::kNone : SnapshotInfoError::kMalformed;
}

std::string encode_snapshot_footer(const SnapshotFooter& footer) {
  std::string out;
  append_integer(out, footer.keys);
  append_integer(out, footer.digest);
  return out;
}

bool decode_snapshot_footer(std::string_view payload, SnapshotFooter& footer) {
  if (payload.size() != kFooterBytes) return false;
  return take_integer(payload, footer.keys) && take_integer(payload, footer.digest);
}

}  // namespace kvorum::storage
