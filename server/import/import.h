// Converts Redis or Valkey files into a data directory, for a standalone node or to bootstrap a
// cluster. Blocks on the disk, and holds the whole keyspace in memory; one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "base/progress.h"
#include "server/engine/options/options.h"
#include "server/import/import_report.h"
#include "server/import/import_source.h"
#include "server/import/thread_memory.h"
#include "storage/disk/file_system.h"
#include "storage/log/record.h"

namespace kvorum::server {

struct ImportOptions {
  std::string to;
  bool to_is_shared = false;      // `to` may hold other files; implied if the source is in it
  bool first_start = false;       // do not take over an unfinished `kvorum-wal import`
  bool dry_run = false;           // reads and counts everything, and writes nothing
  bool skip_unsupported = false;  // imports the rest
  // Keeps expired keys and hash fields, without their expiry. Otherwise they are left out.
  bool keep_expired = false;
  OptionTable settings;  // of the server that the data is for
  // The longest string that a command may build. As in Redis, `settings` do not limit that: they
  // may have allowed more when the command first ran.
  uint64_t max_string_bytes = UINT64_MAX;
  // For the memory limit of scripts.
  std::function<uint64_t()> allocated_bytes = thread_allocated_bytes;
  uint64_t now_ms = 0;
  // Random values for the new cluster: its identity and its hash seed.
  storage::Incarnation incarnation{};
  uint64_t hash_seed = 0;
};

// Never changes the source. Atomic, even across a crash: no server starts on an unfinished
// directory, and the next import cleans it up. After an error the import leaves nothing in
// `options.to`, and `report` has what was found until then. kAlreadyExists: `to` is not empty.
// kDataLoss: a file is damaged. kFailedPrecondition: a file has an unknown format or version, or
// unsupported contents.
[[nodiscard]] absl::Status import_source(storage::FileSystem& files, const ImportSource& source,
                                         const ImportOptions& options, base::Progress& progress,
                                         ImportReport& report);

}  // namespace kvorum::server
