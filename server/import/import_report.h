// What an import has found. A plain value.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/shown_text.h"
#include "storage/rdb/rdb_reader.h"
#include "storage/values/value_type.h"

namespace kvorum::server {

// The suffix of errors about unsupported data.
inline constexpr std::string_view kSkipHint = "; --skip-unsupported imports the rest";

struct ImportReport {
  struct Database {
    uint64_t keys = 0;
    uint64_t expired = 0;  // left out
  };
  struct Unsupported {
    uint64_t keys = 0;
    std::string first;  // "db 0 \"events\""
  };
  struct Skipped {
    uint64_t count = 0;
    std::string first;  // file, offset and reason
  };

  storage::RdbFacts facts;  // of the dump; version 0: there was none
  bool append_only = false;
  uint64_t commands = 0;        // that were replayed
  bool counted = false;         // false: the import stopped before counting the keys
  uint64_t kept_expired = 0;    // of all databases
  uint64_t expired_fields = 0;  // of hashes, left out
  uint64_t kept_expired_fields = 0;
  std::map<uint64_t, Database> databases;
  std::array<uint64_t, storage::kValueTypeCount> types{};  // by storage::ValueType
  std::map<std::string, Unsupported> unsupported;          // "an array"
  uint64_t libraries = 0;                                  // of functions
  std::vector<std::string> failed_libraries;               // each with its first line and its error
  uint64_t indexes = 0;
  std::map<std::string, std::string> failed_indexes;  // "the alias \"a\"" → why it is left out
  std::map<std::string, Skipped> skipped;             // commands, by name
  std::vector<std::string> warnings;                  // each names its file
  uint64_t snapshot_bytes = 0;                        // 0: nothing was written

  [[nodiscard]] uint64_t keys() const;
  [[nodiscard]] uint64_t expired_keys() const;
  [[nodiscard]] uint64_t unsupported_keys() const;
  // A line for each unsupported kind of key, library, index and alias.
  [[nodiscard]] std::vector<std::string> unsupported_lines() const;
  // Adds a warning, unless there are too many already.
  void warn(std::string text);
};

}  // namespace kvorum::server
