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
  append_little_endian(static_cast<uint16_t>(format), out);
  append_little_endian(static_cast<uint16_t>(info.term_ends.size()), out);
  append_little_endian(static_cast<uint32_t>(kPartitionCount), out);
  out.append(reinterpret_cast<const char*>(info.incarnation.data()), info.incarnation.size());
  append_little_endian(info.node.value(), out);
  append_little_endian(info.hash_seed, out);
  append_little_endian(info.position.term.value(), out);
  append_little_endian(info.position.lsn.value(), out);
  append_little_endian(info.hlc.value(), out);
  append_little_endian(info.wall_ms, out);
  for (size_t i = 0; i < counted_tables(format); ++i) append_little_endian(info.keys[i], out);
  for (const Position end : info.term_ends) {
    append_little_endian(end.term.value(), out);
    append_little_endian(end.lsn.value(), out);
  }
  out += info.membership;
  return out;
}

SnapshotInfoError decode_snapshot_info(std::string_view payload, SnapshotInfo& info) {
  uint16_t version = 0, term_ends = 0;
  if (!take_little_endian(payload, version) || !take_little_endian(payload, term_ends)) {
    return SnapshotInfoError::kMalformed;
  }
  if (version < kSnapshotFormatVersion || version > kSnapshotFormatWithRegions ||
      term_ends > kMaxTermEnds) {
    return SnapshotInfoError::kVersion;
  }
  info.of_region = version == kSnapshotFormatWithRegions;
  uint32_t partitions = 0;
  if (!take_little_endian(payload, partitions)) return SnapshotInfoError::kMalformed;
  if (partitions != kPartitionCount) return SnapshotInfoError::kPartitionCount;
  if (payload.size() < info.incarnation.size()) return SnapshotInfoError::kMalformed;
  std::memcpy(info.incarnation.data(), payload.data(), info.incarnation.size());
  payload.remove_prefix(info.incarnation.size());
  uint16_t node = 0;
  uint64_t term = 0;
  uint64_t lsn = 0;
  uint64_t hlc = 0;
  bool taken = take_little_endian(payload, node) && take_little_endian(payload, info.hash_seed) &&
               take_little_endian(payload, term) && take_little_endian(payload, lsn) &&
               take_little_endian(payload, hlc) && take_little_endian(payload, info.wall_ms);
  info.keys = {};
  for (size_t i = 0; i < counted_tables(version); ++i) {
    taken = taken && take_little_endian(payload, info.keys[i]);
  }
  if (!taken) return SnapshotInfoError::kMalformed;
  info.node = NodeId{node};
  info.position = {Term{term}, Lsn{lsn}};
  info.hlc = Hlc{hlc};
  info.term_ends.resize(term_ends);
  for (Position& end : info.term_ends) {
    if (!take_little_endian(payload, term) || !take_little_endian(payload, lsn)) {
      return SnapshotInfoError::kMalformed;
    }
    end = {Term{term}, Lsn{lsn}};
  }
  info.membership = payload;
  return is_plausible(info.position) ? SnapshotInfoError::kNone : SnapshotInfoError::kMalformed;
}

std::string encode_snapshot_footer(const SnapshotFooter& footer) {
  std::string out;
  append_little_endian(footer.keys, out);
  append_little_endian(footer.digest, out);
  return out;
}

bool decode_snapshot_footer(std::string_view payload, SnapshotFooter& footer) {
  if (payload.size() != kFooterBytes) return false;
  return take_little_endian(payload, footer.keys) && take_little_endian(payload, footer.digest);
}

}  // namespace kvorum::storage
