// Writes a file in Redis's format (RDB), key by key. The version in the header depends on the keys,
// so callers make two passes: one writer finds version(), another writes the file. One thread.
#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "storage/keyspace/effect.h"
#include "storage/rdb/rdb_format.h"
#include "storage/snapshot/snapshot_entry.h"

namespace kvorum::storage {

// The server that will load the file.
enum class RdbReaderKind : uint8_t {
  kRedis,
  kOldValkey,  // before 9.0
  kValkey,
};

class RdbWriter {
 public:
  explicit RdbWriter(RdbReaderKind reader) : reader_(reader) {}

  // False: adding the entry would not raise version().
  [[nodiscard]] static bool may_need_newer_version(uint8_t database, const EncodedEntry& entry);
  // The oldest RDB version that can represent all entries added so far.
  [[nodiscard]] uint32_t version() const { return version_; }

  void begin(uint32_t version, uint64_t unix_ms);
  // Skips entries of internal databases, except the functions. `keys`: the size of `database`.
  void add(uint8_t database, uint64_t keys, const EncodedEntry& entry);
  void end();

  [[nodiscard]] size_t waiting_bytes() const { return out_.size(); }
  // The file's next bytes.
  [[nodiscard]] std::string take();

 private:
  void add_value(const EncodedEntry& entry);
  void add_functions(const EncodedEntry& entry);

  const RdbReaderKind reader_;
  uint32_t version_ = 9;  // Redis 5.0
  std::string out_, value_;
  uint64_t checksum_ = 0;  // of the bytes that take() has returned
  bool ended_ = false;
  std::optional<uint8_t> database_;
  std::bitset<kDatabaseCount> sized_;
};

}  // namespace kvorum::storage
