// The numbers of a keyspace's tables, and how they are stored. Pure functions, any thread.
//
// In memory a client's database has the number that the client uses, and the internal tables come
// after the last one. On disk and between nodes the internal tables are 16 to 18, as they are older
// than the high databases.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "storage/disk/byte_order.h"

namespace kvorum::storage {

inline constexpr int kMaxDatabases = 1 << 15;  // of clients
// The low databases are those that every format version has, and regions. The others are high.
inline constexpr int kLowDatabases = 16;
// Holds what is replicated besides the clients' keys: scripts, functions, request ids. It is never
// flushed or swapped, and no client can select it.
inline constexpr int kSystemDatabase = kMaxDatabases;
// This table and the next hold the bases of shared keys, in turns
// (docs/internals/region-protocol.md). Their keys never expire, and no client sees or hears of
// them. Since version 11.
inline constexpr int kFirstBaseTable = kSystemDatabase + 1;
inline constexpr int kEndOfTables = kFirstBaseTable + 2;
inline constexpr int kInternalTables = kEndOfTables - kSystemDatabase;
inline constexpr int kAllDatabases = 0xffff;  // for a flush: all of the clients'

[[nodiscard]] constexpr bool is_of_clients(int table) { return table < kMaxDatabases; }
[[nodiscard]] constexpr bool is_high_database(int table) {
  return table >= kLowDatabases && table < kMaxDatabases;
}
[[nodiscard]] constexpr bool is_base_table(int table) {
  return table >= kFirstBaseTable && table < kEndOfTables;
}

// --- A table is stored as its short number. All high databases have the same one, and their own
// number follows in two bytes.
inline constexpr uint8_t kShortOfSystem = kLowDatabases, kShortOfHigh = 31, kShortOfAll = 0xff;
inline constexpr size_t kMaxStoredTableBytes = 3;

[[nodiscard]] constexpr uint8_t short_number(int table) {
  if (table < kLowDatabases) return static_cast<uint8_t>(table);
  if (table < kMaxDatabases) return kShortOfHigh;
  if (table == kAllDatabases) return kShortOfAll;
  return static_cast<uint8_t>(table - kSystemDatabase + kShortOfSystem);
}

// The number that kvorum-wal shows. Those of internal tables are also those of high databases.
[[nodiscard]] constexpr int shown_number(int table) {
  return is_of_clients(table) ? table : short_number(table);
}

[[nodiscard]] constexpr size_t stored_table_bytes(int table) {
  return is_high_database(table) ? kMaxStoredTableBytes : 1;
}

inline char* store_table(char* to, int table) {
  *to = static_cast<char>(short_number(table));
  if (is_high_database(table)) store_little_endian(to + 1, static_cast<uint16_t>(table));
  return to + stored_table_bytes(table);
}

// Takes what follows a short number from `bytes`. False: no table is stored so.
[[nodiscard]] inline bool finish_table(uint8_t number, std::string_view& bytes, int& table) {
  table = number;
  if (number < kLowDatabases) [[likely]]
    return true;
  if (number == kShortOfHigh) {
    uint16_t high = 0;
    return take_little_endian(bytes, high) && is_high_database(table = high);
  }
  table = number == kShortOfAll ? kAllDatabases : number - kShortOfSystem + kSystemDatabase;
  return table < kEndOfTables || table == kAllDatabases;
}

[[nodiscard]] inline bool take_table(std::string_view& bytes, int& table) {
  uint8_t number = 0;
  return take_little_endian(bytes, number) && finish_table(number, bytes, table);
}

// --- Two messages between nodes have a byte for a database, and another for a flag. The rest of a
// high database's number stands above that flag.
[[nodiscard]] constexpr char flag_with_high_byte(bool flag, int database) {
  return static_cast<char>((database >> 8) * 2 + (flag ? 1 : 0));
}
[[nodiscard]] constexpr uint16_t database_of_bytes(uint8_t low, uint8_t flag_with_high) {
  return static_cast<uint16_t>(flag_with_high / 2 * 256 + low);
}

// --- In a set of tables, each has the bit of its short number.
inline constexpr uint32_t kLowDatabaseBits = (1U << kLowDatabases) - 1;
inline constexpr uint32_t kAllDatabaseBits = kLowDatabaseBits | 1U << kShortOfHigh;

[[nodiscard]] constexpr uint32_t table_bit(int table) { return 1U << short_number(table); }
[[nodiscard]] constexpr bool has_table(uint32_t tables, int table) {
  return tables != 0 && (tables & table_bit(table)) != 0;
}

// What stands for the table in a keyspace's digest: no two have the same.
[[nodiscard]] constexpr size_t number_in_digest(int table) {
  return short_number(table) + static_cast<size_t>(is_high_database(table) ? table : 0);
}

}  // namespace kvorum::storage
