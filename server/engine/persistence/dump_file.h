// The file dump.rdb in a data directory. A file of that name which this server has not written is
// never overwritten. Blocks on the disk.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "server/engine/host/background_parts.h"
#include "storage/disk/file_system.h"
#include "storage/values/digest.h"

namespace kvorum::storage {
class Keyspace;
}

namespace kvorum::server {

struct DumpPlace {
  storage::FileSystem& files;
  std::string directory;
  std::string name;  // dbfilename
};

enum class DumpOwner : uint8_t { kNoFile, kThisServer, kOther };
[[nodiscard]] DumpOwner find_dump_owner(const DumpPlace& place);
// True if somebody has put a dump with keys there after this Unix time. Not if the whole directory
// was copied or given a new owner since, as that makes all its files look new.
[[nodiscard]] bool was_dump_added_since(const DumpPlace& place, uint64_t unix_ms);
// That of the keyspace from which this server has last written a dump, if it was noted.
[[nodiscard]] std::optional<storage::Digest> read_dump_digest(const DumpPlace& place);

// Covers what a dump has: the clients' keys and the functions, but no users or settings.
[[nodiscard]] storage::Digest digest_of_dumped_data(const storage::Keyspace& keyspace);
// Notes that `keyspace` was imported from the dump, which stays a file of somebody else.
[[nodiscard]] absl::Status note_imported_dump(const DumpPlace& place,
                                              const storage::Keyspace& keyspace);
// The digest_of_dumped_data() at the import; nullopt: the dump is not the file that was imported.
[[nodiscard]] std::optional<storage::Digest> read_imported_digest(const DumpPlace& place);

// Renames the dump to dump.rdb.stale, or to dump.rdb.original if it is not this server's. A number
// is added rather than replace a file. Returns the new name. REQUIRES: there is a dump.
[[nodiscard]] absl::StatusOr<std::string> set_dump_aside(const DumpPlace& place);
[[nodiscard]] bool was_dump_set_aside(const DumpPlace& place);

// How much is written between two syncs. The loop changes it meanwhile (BackgroundPace).
using DumpPace = std::shared_ptr<std::atomic<uint64_t>>;

// Returns a PartMaker whose steps write the dump; the last step renames the file into place. It
// produces no parts, and fails rather than write more than `max_bytes`. `digest`: for
// read_dump_digest().
[[nodiscard]] absl::StatusOr<std::unique_ptr<PartMaker>> open_dump_writer(
    const DumpPlace& place, const std::string& snapshot, const std::string& script_numbers,
    std::optional<storage::Digest> digest, uint64_t max_bytes, DumpPace pace);
void remove_unfinished_dump(const DumpPlace& place);

}  // namespace kvorum::server
