// Makes of a file that Redis or Valkey has saved (dump.rdb) a data directory that a server can be
// started on, alone or to found a cluster (begin_restored_directory, storage/log/identity.h).
// Blocks on the disk, and holds the whole keyspace in memory; one thread.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "base/progress.h"
#include "storage/disk/file_system.h"
#include "storage/disk/types.h"
#include "storage/log/record.h"
#include "storage/rdb/rdb_reader.h"

namespace kvorum::tools {

struct ImportOptions {
  std::string file;
  std::string to;
  bool dry_run = false;           // reads and counts everything, and writes nothing
  bool skip_unsupported = false;  // imports the rest
  // Keys and hash fields that have expired stay, for good. Otherwise they are left out.
  bool keep_expired = false;
  uint64_t now_ms = 0;
  // Of the new cluster; random.
  storage::Incarnation incarnation{};
  uint64_t hash_seed = 0;
};

struct ImportReport {
  struct Database {
    uint64_t keys = 0;
    uint64_t expired = 0;  // left out
  };
  struct Unsupported {
    uint64_t keys = 0;
    std::string first;  // "db 0 \"events\""
  };

  storage::RdbFacts facts;
  uint64_t kept_expired = 0;    // of all databases
  uint64_t expired_fields = 0;  // of hashes, left out
  uint64_t kept_expired_fields = 0;
  std::map<uint64_t, Database> databases;
  std::array<uint64_t, 6> types{};                 // by storage::ValueType
  std::map<std::string, Unsupported> unsupported;  // "an array"
  uint64_t libraries = 0;                          // of functions
  uint64_t snapshot_bytes = 0;                     // 0: nothing was written

  [[nodiscard]] uint64_t keys() const;
  [[nodiscard]] uint64_t unsupported_keys() const;
  // Lines for people.
  [[nodiscard]] std::string text() const;
  [[nodiscard]] std::string json(const absl::Status& status) const;
};

// The file is only read. After an error nothing is left in `options.to`, and `report` has what was
// found until then. kAlreadyExists: `to` is not empty. kDataLoss: the file is damaged.
// kFailedPrecondition: it is no such file, of an unknown version, or some of it is not supported.
[[nodiscard]] absl::Status import_file(storage::FileSystem& files, const ImportOptions& options,
                                       base::Progress& progress, ImportReport& report);

}  // namespace kvorum::tools
