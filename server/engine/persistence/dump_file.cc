#include "server/engine/persistence/dump_file.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/engine/persistence/rdb_copy.h"
#include "storage/disk/byte_order.h"
#include "storage/disk/sequential_file.h"
#include "storage/disk/whole_file.h"
#include "storage/keyspace/keyspace.h"
#include "storage/keyspace/script_keys.h"
#include "storage/keyspace/table.h"
#include "storage/log/directory_files.h"
#include "storage/log/segment.h"
#include "storage/rdb/rdb_reader.h"
#include "storage/snapshot/snapshot_file.h"

namespace kvorum::server {
namespace {

constexpr std::string_view kStaleDumpSuffix = ".stale", kForeignDumpSuffix = ".original";
// Ends the note of an import, in the place of the checksum that would make a dump this server's.
constexpr std::string_view kImportedDumpMark = "\377import\377";

std::string path_beside_dump(const DumpPlace& place, std::string_view name) {
  return storage::join_path(place.directory, name);
}

// A dump ends with its checksum. Empty if the file is too short for one.
absl::StatusOr<std::string> read_dump_checksum(const DumpPlace& place, std::string_view name) {
  const auto file = place.files.open(path_beside_dump(place, name), storage::OpenMode::kRead);
  if (!file.ok()) return file.status();
  const auto size = (*file)->size();
  if (!size.ok()) return size.status();
  std::string bytes(sizeof(uint64_t), '\0');
  if (*size < bytes.size()) return std::string();
  const auto read = (*file)->read_at(*size - bytes.size(), bytes.data(), bytes.size());
  if (!read.ok()) return read.status();
  return bytes;
}

// The checksum comes last, where release 0.7.0 reads it.
absl::Status note_own_dump(const DumpPlace& place, std::optional<storage::Digest> digest) {
  const auto checksum = read_dump_checksum(place, place.name);
  if (!checksum.ok()) return checksum.status();
  std::string note;
  if (digest.has_value()) storage::append_little_endian(*digest, note);
  return storage::replace_file(place.files, path_beside_dump(place, storage::kDumpChecksumName),
                               note + *checksum);
}

absl::Status keep_foreign_dump(const DumpPlace& place) {
  if (find_dump_owner(place) != DumpOwner::kOther) return absl::OkStatus();
  return set_dump_aside(place).status();
}

bool has_keys(const DumpPlace& place) {
  auto opened = place.files.open(path_beside_dump(place, place.name), storage::OpenMode::kRead);
  if (!opened.ok()) return false;
  const auto file = storage::SequentialFile::open(*std::move(opened));
  if (!file.ok()) return false;
  storage::RdbInput input(**file);
  const auto reader = storage::RdbReader::open(input, place.name);
  // A first value that is too long to read here is a key too.
  constexpr uint64_t kMostBytes = 1 << 20;
  storage::RdbKey key;
  return reader.ok() && (*reader)->next(kMostBytes, key).value_or(true);
}

class DumpWriter final : public PartMaker {
 public:
  DumpWriter(DumpPlace place, std::unique_ptr<PartMaker> copy, std::unique_ptr<storage::File> file,
             std::optional<storage::Digest> digest, uint64_t max_bytes, DumpPace pace)
      : place_(std::move(place)),
        copy_(std::move(copy)),
        file_(std::move(file)),
        digest_(digest),
        max_bytes_(max_bytes),
        pace_(std::move(pace)) {}

  absl::StatusOr<bool> step(std::vector<std::string>& /*parts*/) override {
    std::vector<std::string> made;
    absl::StatusOr<bool> more = copy_->step(made);
    absl::Status status = more.status();
    for (const std::string& part : made) {
      if (status.ok()) status = append(part);
    }
    if (status.ok() && !*more) status = publish();
    if (!status.ok()) return status;
    return more;
  }

 private:
  absl::Status append(std::string_view part) {
    if (part.size() > max_bytes_ - bytes_) {
      return absl::ResourceExhaustedError(base::concat(
          "no space left on device: ", max_bytes_, " bytes are left besides what the log needs"));
    }
    absl::Status status = storage::write_snapshot_bytes(*file_, bytes_, part, *pace_);
    bytes_ += part.size();
    return status;
  }

  // After a crash before the checksum is written, the next dump renames this one to .original.
  // That only wastes space.
  absl::Status publish() {
    absl::Status status = file_->sync();
    if (status.ok()) status = keep_foreign_dump(place_);
    if (status.ok()) {
      status = place_.files.rename(path_beside_dump(place_, storage::kUnfinishedDumpName),
                                   path_beside_dump(place_, place_.name));
    }
    if (status.ok()) status = place_.files.sync_directory(place_.directory);
    return status.ok() ? note_own_dump(place_, digest_) : status;
  }

  const DumpPlace place_;
  const std::unique_ptr<PartMaker> copy_;
  const std::unique_ptr<storage::File> file_;
  const std::optional<storage::Digest> digest_;
  const uint64_t max_bytes_;
  const DumpPace pace_;
  uint64_t bytes_ = 0;
};

}  // namespace

DumpOwner find_dump_owner(const DumpPlace& place) {
  const auto checksum = read_dump_checksum(place, place.name);
  if (absl::IsNotFound(checksum.status())) return DumpOwner::kNoFile;
  const std::string own = read_dump_checksum(place, storage::kDumpChecksumName).value_or("");
  return !own.empty() && checksum.value_or("") == own ? DumpOwner::kThisServer : DumpOwner::kOther;
}

bool was_dump_added_since(const DumpPlace& place, uint64_t unix_ms) {
  const auto times_of = [&](std::string_view name) {
    return place.files.times_of(path_beside_dump(place, name));
  };
  const auto dump = times_of(place.name), lock = times_of(storage::kLockName);
  // A lock file that is newer than the log means that the whole directory was copied.
  if (lock.created_ms == 0 || lock.created_ms > unix_ms) return false;
  // This server notes its own dump after it has written it.
  const uint64_t since_ms = std::max(unix_ms, times_of(storage::kDumpChecksumName).written_ms);
  // mv changes only this time. So does chown -R, but that changes the lock's too.
  const bool was_moved_in = dump.changed_ms > since_ms && lock.changed_ms <= unix_ms;
  return (was_moved_in || std::max(dump.created_ms, dump.written_ms) > since_ms) && has_keys(place);
}

std::optional<storage::Digest> read_dump_digest(const DumpPlace& place) {
  const auto note =
      storage::read_whole_file(place.files, path_beside_dump(place, storage::kDumpChecksumName));
  if (!note.ok() || note->size() != sizeof(storage::Digest) + sizeof(uint64_t)) return std::nullopt;
  return storage::load_little_endian<storage::Digest>(note->data());
}

storage::Digest digest_of_dumped_data(const storage::Keyspace& keyspace) {
  const storage::Entry* functions = keyspace.find(storage::kSystemDatabase, storage::kFunctionsKey);
  storage::Digest digest = functions != nullptr ? keyspace.entry_digest(*functions) : 0;
  for (const int database : keyspace.databases()) {
    digest += storage::database_digest(static_cast<size_t>(database),
                                       keyspace.table(database)->digest(), keyspace.size(database));
  }
  return digest;
}

absl::Status note_imported_dump(const DumpPlace& place, const storage::Keyspace& keyspace) {
  const auto checksum = read_dump_checksum(place, place.name);
  if (!checksum.ok()) return checksum.status();
  std::string note;
  storage::append_little_endian(digest_of_dumped_data(keyspace), note);
  note += *checksum;
  note += kImportedDumpMark;
  return storage::replace_file(place.files, path_beside_dump(place, storage::kDumpChecksumName),
                               note);
}

std::optional<storage::Digest> read_imported_digest(const DumpPlace& place) {
  const auto note =
      storage::read_whole_file(place.files, path_beside_dump(place, storage::kDumpChecksumName));
  const auto checksum = read_dump_checksum(place, place.name);
  if (!note.ok() || !checksum.ok()) return std::nullopt;
  std::string_view rest = *note;
  storage::Digest digest = 0;
  if (!storage::take_little_endian(rest, digest)) return std::nullopt;
  if (rest != base::concat(*checksum, kImportedDumpMark)) return std::nullopt;
  return digest;
}

absl::StatusOr<std::string> set_dump_aside(const DumpPlace& place) {
  const auto names = place.files.list(place.directory);
  if (!names.ok()) return names.status();
  const bool is_own = find_dump_owner(place) == DumpOwner::kThisServer;
  const std::string first =
      base::concat(place.name, is_own ? kStaleDumpSuffix : kForeignDumpSuffix);
  std::string kept = first;
  for (int number = 2; std::ranges::binary_search(*names, kept); ++number) {
    kept = base::concat(first, "-", number);
  }
  absl::Status status =
      place.files.rename(path_beside_dump(place, place.name), path_beside_dump(place, kept));
  if (status.ok()) status = place.files.sync_directory(place.directory);
  if (!status.ok()) return status;
  return kept;
}

bool was_dump_set_aside(const DumpPlace& place) {
  const auto names = place.files.list(place.directory);
  return names.ok() && std::ranges::any_of(*names, [&](const std::string& name) {
           return name.starts_with(base::concat(place.name, kStaleDumpSuffix)) ||
                  name.starts_with(base::concat(place.name, kForeignDumpSuffix));
         });
}

absl::StatusOr<std::unique_ptr<PartMaker>> open_dump_writer(const DumpPlace& place,
                                                            const std::string& snapshot,
                                                            const std::string& script_numbers,
                                                            std::optional<storage::Digest> digest,
                                                            uint64_t max_bytes, DumpPace pace) {
  if (!storage::is_free_name(place.name)) {
    return absl::InvalidArgumentError(
        "dbfilename must be a plain file name, and not that of one of kvorum's other files");
  }
  auto copy = open_rdb_copy(place.files, snapshot,
                            {.end_mark = {}, .has_head = false, .script_numbers = script_numbers});
  if (!copy.ok()) return copy.status();
  auto file =
      storage::create_anew(place.files, path_beside_dump(place, storage::kUnfinishedDumpName));
  if (!file.ok()) return file.status();
  return std::make_unique<DumpWriter>(place, *std::move(copy), *std::move(file), digest, max_bytes,
                                      std::move(pace));
}

void remove_unfinished_dump(const DumpPlace& place) {
  const std::string path = path_beside_dump(place, storage::kUnfinishedDumpName);
  if (place.files.open(path, storage::OpenMode::kRead).ok()) place.files.remove(path).IgnoreError();
}

}  // namespace kvorum::server
