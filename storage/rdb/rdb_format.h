// The numbers of Redis's format (RDB): of types of values, and of the marks between keys. Redis and
// Valkey have both counted on from 22, each with meanings of its own, so a number means something
// only together with the dialect.
#pragma once

#include <cstdint>

namespace kvorum::storage {

enum class RdbDialect : uint8_t { kRedis, kValkey };

struct RdbVersion {
  RdbDialect dialect = RdbDialect::kRedis;
  uint32_t number = 0;
};

// Of Redis 8.10, Valkey 9.0 and Valkey 9.2. Valkey before 9.0 wrote what Redis 7.2 writes.
inline constexpr uint32_t kNewestRedisVersion = 15;
inline constexpr uint32_t kFirstValkeyVersion = 80;
inline constexpr uint32_t kNewestValkeyVersion = 81;

enum class RdbType : uint8_t {
  kString = 0,
  kList = 1,
  kSet = 2,
  kSortedSetOfTexts = 3,  // the scores are texts
  kHash = 4,
  kSortedSet = 5,
  kModule = 7,
  // In one piece, see packed_elements.h.
  kHashZipmap = 9,
  kListZiplist = 10,
  kSetIntset = 11,
  kSortedSetZiplist = 12,
  kHashZiplist = 13,
  kListOfZiplists = 14,
  kStream = 15,
  kHashListpack = 16,
  kSortedSetListpack = 17,
  kListOfListpacks = 18,  // long elements are between them
  kStream2 = 19,
  kSetListpack = 20,
  kStream3 = 21,
  // Hashes with fields that expire. The candidates of Redis 7.4 have not become part of it.
  kHashCandidate = 22,
  kHashListpackCandidate = 23,
  kHashWithExpiry = 24,
  kHashListpackWithExpiry = 25,
  kStream4 = 26,
  kStream5 = 27,
  kArray = 28,
  // Hashes whose field names come before the values, or are those of a RdbMark::kFieldNames.
  kHashNamesThenListpack = 29,
  kHashListpackOfValues = 30,
  kHashNamesThenValues = 31,
  kHashOfValues = 32,
  kValkeyHashWithExpiry = 22,
  kValkeyPathHash = 23,
};

// Redis and Valkey refuse what is newer than they are, so this is the oldest that has the type.
[[nodiscard]] constexpr uint16_t oldest_version_with(RdbType type) {
  if (type == RdbType::kStream5) return 14;         // Redis 8.8
  if (type == RdbType::kStream4) return 13;         // Redis 8.6
  if (type == RdbType::kHashWithExpiry) return 12;  // Redis 7.4
  if (type == RdbType::kStream3) return 11;         // Redis 7.2
  return type == RdbType::kStream2 ? 10 : 9;        // Redis 7.0, 5.0
}

// The server that a value is written for.
enum class RdbTarget : uint8_t {
  kRedis,
  kOldRedis,  // may be older than 7.2: consumers' active times alone do not choose a newer type
  kValkey,
};

// A RdbMark::kFact of kvorum's own, before a key: TypeMethods::write_rdb_note. Others skip it.
inline constexpr const char* kRdbNoteFact = "kvorum-note";

enum class RdbMark : uint8_t {
  kFieldNames = 242,     // that many hashes share. In Valkey: a command, on its way to a replica
  kKeyMetadata = 243,    // of modules, for the next key. In Valkey: slots that are being moved
  kSlot = 244,           // of Redis: how many keys follow of a cluster's slot
  kFunction = 245,       // a library
  kOldFunction = 246,    // the same, of candidates of Redis 7.0
  kModuleData = 247,     // of a module, not of a key
  kIdleTime = 248,       // of the next key
  kFrequency = 249,      // of the next key
  kFact = 250,           // a name and a value: who wrote the file, and when
  kSizes = 251,          // of the database that follows
  kExpiryMs = 252,       // of the next key
  kExpirySeconds = 253,  // of the next key
  kDatabase = 254,
  kEnd = 255,
};

}  // namespace kvorum::storage
