// Writes a file in Redis's format (RDB), key by key. The version in the header depends on the keys,
// so callers make two passes: one with note_version(), and one that writes the file. Needs little
// memory, whatever the size of a key. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/steps.h"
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

  void note_version(int database, const EntryRanges& entry);
  // The oldest RDB version that can represent all entries noted so far.
  [[nodiscard]] uint32_t version() const { return version_; }

  // `script_numbers`: the spelling that the data was written with. Redis and Valkey skip the field.
  void begin(uint32_t version, uint64_t unix_ms, std::string_view script_numbers);
  // Skips entries of internal databases, except the functions. `keys`: the size of `database`. Call
  // take() at each pause. If the entry's source fails, the output is of no use.
  base::Steps add(int database, uint64_t keys, EntryRanges entry);
  void end();

  // The file's next bytes.
  [[nodiscard]] std::string take();

 private:
  RdbType type_of(const EntryRanges& entry) const;
  base::Steps add_collection(RdbType type, EntryRanges entry);
  base::Steps add_functions(ByteRange rows);

  const RdbReaderKind reader_;
  uint32_t version_ = 9;  // Redis 5.0
  std::string out_;
  uint64_t checksum_ = 0;  // of the bytes that take() has returned
  bool ended_ = false;
  std::optional<int> database_;
  std::set<int> sized_;  // the databases whose size is written
};

}  // namespace kvorum::storage
