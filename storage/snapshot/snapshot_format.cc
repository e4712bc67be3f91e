#include "storage/snapshot/snapshot_format.h"

#include <algorithm>
#include <cstring>
#include <numeric>

#include "base/check.h"
#include "storage/disk/byte_order.h"
#include "storage/disk/crc32c.h"
#include "storage/disk/plausible.h"

namespace kvorum::storage {

namespace {

constexpr size_t kFooterBytes = 16;

size_t count_high_databases(const SnapshotInfo& info) {
  return static_cast<size_t>(std::ranges::count_if(
      info.keys, [](const auto& each) { return is_high_database(each.first); }));
}

uint32_t format_of(const SnapshotInfo& info) {
  if (count_high_databases(info) != 0) return kSnapshotFormatWithHighDatabases;
  const uint64_t system_keys = info.keys_in(kSystemDatabase);
  if (info.of_region || info.total_keys() != info.client_keys() + system_keys) {
    return kSnapshotFormatWithRegions;
  }
  return system_keys != 0 ? kSnapshotFormatWithSystemDatabase : kSnapshotFormatVersion;
}

// The tables for which the first block always has a count of keys.
std::vector<int> counted_tables(uint32_t format) {
  std::vector<int> tables(kLowDatabases);
  std::iota(tables.begin(), tables.end(), 0);
  if (format >= kSnapshotFormatWithSystemDatabase) tables.push_back(kSystemDatabase);
  if (format >= kSnapshotFormatWithRegions)
    tables.insert(tables.end(), {kFirstBaseTable, kFirstBaseTable + 1});
  return tables;
}

void append_key_counts(const SnapshotInfo& info, uint32_t format, std::string& out) {
  for (const int table : counted_tables(format)) append_little_endian(info.keys_in(table), out);
  if (format < kSnapshotFormatWithHighDatabases) return;
  append_little_endian(static_cast<uint16_t>(count_high_databases(info)), out);
  for (const auto& [table, keys] : info.keys) {
    if (!is_high_database(table)) continue;
    append_little_endian(static_cast<uint16_t>(table), out);
    append_little_endian(keys, out);
  }
}

bool take_key_counts(std::string_view& payload, uint32_t format, std::map<int, uint64_t>& counts) {
  counts.clear();
  uint64_t keys = 0;
  for (const int table : counted_tables(format)) {
    if (!take_little_endian(payload, keys)) return false;
    if (keys != 0) counts[table] = keys;
  }
  uint16_t high = 0;
  if (format >= kSnapshotFormatWithHighDatabases && !take_little_endian(payload, high))
    return false;
  for (uint16_t database = 0; high > 0; --high) {
    if (!take_little_endian(payload, database) || !take_little_endian(payload, keys) ||
        !is_high_database(database) || keys == 0 || !counts.emplace(database, keys).second) {
      return false;
    }
  }
  return true;
}

}  // namespace

uint64_t SnapshotInfo::keys_in(int table) const {
  const auto found = keys.find(table);
  return found == keys.end() ? 0 : found->second;
}

uint64_t SnapshotInfo::client_keys() const {
  uint64_t sum = 0;
  for (const auto& [table, count] : keys) sum += is_of_clients(table) ? count : 0;
  return sum;
}

uint64_t SnapshotInfo::total_keys() const {
  uint64_t sum = 0;
  for (const auto& [table, count] : keys) sum += count;
  return sum;
}

SnapshotBlockHeaderBytes encode_block_header(const SnapshotBlockHeader& header, uint32_t seed) {
  SnapshotBlockHeaderBytes bytes{};
  store_little_endian(bytes.data() + 4, header.payload_bytes);
  store_little_endian(bytes.data() + 8, header.payload_crc);
  store_little_endian(bytes.data() + 12, header.entries);
  store_little_endian(bytes.data() + 16, header.number);
  bytes[20] = static_cast<char>(header.kind);
  store_table(bytes.data() + 21, header.database);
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
  std::string_view rest = bytes.substr(21, kMaxStoredTableBytes);
  return header.kind >= SnapshotBlockKind::kInfo && header.kind <= SnapshotBlockKind::kTombstones &&
         take_table(rest, header.database) && header.database < kEndOfTables &&
         rest.find_first_not_of('\0') == std::string_view::npos;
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
  append_key_counts(info, format, out);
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
  if (version < kSnapshotFormatVersion || version > kSnapshotFormatWithHighDatabases ||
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
  taken = taken && take_key_counts(payload, version, info.keys);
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
