#include "storage/log/identity.h"

#include <algorithm>
#include <cstdio>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "base/check.h"
#include "base/text.h"
#include "storage/disk/crc32c.h"
#include "storage/disk/old_formats.h"
#include "storage/disk/whole_file.h"
#include "storage/log/directory_files.h"
#include "storage/log/restored_membership.h"
#include "storage/log/segment.h"
#include "storage/log/spare_segment.h"

namespace kvorum::storage {
namespace {

constexpr std::string_view kTitle = "kvorum data directory, format ";
constexpr std::string_view kSnapshotSuffix = ".kvs";
constexpr size_t kMaxIdentityBytes = 4096;

std::string hex_number(uint64_t number) {
  char text[17];
  std::snprintf(text, sizeof(text), "%016llx", static_cast<unsigned long long>(number));
  return text;
}

std::string hex_number(uint32_t number) {
  char text[9];
  std::snprintf(text, sizeof(text), "%08x", number);
  return text;
}

// Text, so that people can read it; the last line is the CRC-32C of the lines before it.
std::string print_identity(const Identity& identity) {
  std::string text =
      base::concat(kTitle, identity.version, "\nnode ", identity.node.value(), "\nincarnation ",
                   hex(identity.incarnation), "\ninstance ", hex(identity.instance), "\nhash-seed ",
                   hex_number(identity.hash_seed), "\npartitions ", identity.partition_count,
                   "\nboot ", identity.boot, "\n");
  if (identity.has_log) text += "log 1\n";
  if (identity.restored) text += "restored 1\n";
  if (identity.copied && identity.version >= kBirthmarkVersion) text += "copied 1\n";
  if (!identity.birthmark.empty()) text += base::concat("birthmark ", identity.birthmark, "\n");
  text += base::concat("checksum ", hex_number(crc32c(text)), "\n");
  return text;
}

// Takes "<name> <value>\n" from the front of `text`.
bool take_line(std::string_view& text, std::string_view name, std::string_view& value) {
  const size_t end = text.find('\n');
  if (end == std::string_view::npos || !text.starts_with(name)) return false;
  value = text.substr(name.size(), end - name.size());
  if (!value.starts_with(' ')) return false;
  value.remove_prefix(1);
  text.remove_prefix(end + 1);
  return true;
}

absl::StatusOr<Identity> parse_identity(const std::string& path, std::string_view text,
                                        uint32_t newest) {
  const absl::Status damaged = absl::DataLossError(base::concat(
      path, ": damaged; restore it from a copy: without it the log beside it cannot be read"));
  const size_t title_end = text.find('\n');
  if (title_end == std::string_view::npos || !text.starts_with(kTitle)) return damaged;
  const uint32_t version =
      base::parse_integer<uint32_t>(text.substr(kTitle.size(), title_end - kTitle.size()))
          .value_or(0);
  if (version > newest) {
    return absl::FailedPreconditionError(base::concat(path, ": written by a newer version (format ",
                                                      version, ", this program knows up to ",
                                                      newest, ")"));
  }
  std::string_view rest = text.substr(title_end + 1);
  Identity identity;
  identity.version = version;
  std::string_view value;
  const auto next = [&](std::string_view name) {
    return take_line(rest, name, value) ? value : std::string_view();
  };
  identity.node = NodeId{base::parse_integer<uint16_t>(next("node")).value_or(0)};
  identity.incarnation = base::parse_hex<Incarnation>(next("incarnation")).value_or(Incarnation{});
  identity.instance = base::parse_hex<InstanceId>(next("instance")).value_or(InstanceId{});
  identity.hash_seed = base::parse_hex<uint64_t>(next("hash-seed")).value_or(0);
  identity.partition_count = base::parse_integer<uint32_t>(next("partitions")).value_or(0);
  identity.boot = base::parse_integer<uint64_t>(next("boot")).value_or(0);
  if (take_line(rest, "log", value)) identity.has_log = value == "1";
  if (take_line(rest, "restored", value)) identity.restored = value == "1";
  if (take_line(rest, "copied", value)) identity.copied = value == "1";
  if (take_line(rest, "birthmark", value)) identity.birthmark = value;
  // An identity has exactly one text: if it prints differently from the file, the file is damaged.
  if (version < kOldestReadVersion || print_identity(identity) != text) return damaged;
  return identity;
}

absl::StatusOr<Identity> read_file(FileSystem& files, const std::string& path, uint32_t newest) {
  const std::string name = join_path(path, kIdentityName);
  const auto text = read_file_start(files, name, kMaxIdentityBytes);
  if (!text.ok()) return text.status();
  return parse_identity(name, *text, newest);
}

// Version 1 cannot store it, and a restored directory may be copied freely before its first start.
bool has_birthmark(const Identity& identity) {
  return identity.version >= kBirthmarkVersion && !identity.restored;
}

// True if the identity file is a copy of the one that was written.
absl::StatusOr<bool> is_copy(FileSystem& files, const std::string& path, const Identity& identity) {
  if (!has_birthmark(identity) || identity.birthmark.empty()) return false;
  const auto birthmark = files.birthmark(join_path(path, kIdentityName));
  if (!birthmark.ok()) return birthmark.status();
  return !birthmark->empty() && *birthmark != identity.birthmark;
}

// Fills in the birthmark.
absl::Status write_identity(FileSystem& files, const std::string& path, Identity& identity) {
  const std::string temporary = join_path(path, kTemporaryIdentity);
  auto file = create_anew(files, temporary);
  if (!file.ok()) return file.status();
  identity.birthmark.clear();
  if (has_birthmark(identity)) {
    const auto birthmark = files.birthmark(temporary);
    if (!birthmark.ok()) return birthmark.status();
    identity.birthmark = *birthmark;
  }
  absl::Status status = write_and_sync(**file, print_identity(identity));
  if (status.ok()) status = files.rename(temporary, join_path(path, kIdentityName));
  return status.ok() ? files.sync_directory(path) : status;
}

// A directory without an identity file is only used if it holds nothing of anybody else's or, where
// that is allowed, at least nothing of kvorum's.
absl::Status check_empty(const std::string& path, const std::vector<std::string>& names,
                         bool shared) {
  if (std::find(names.begin(), names.end(), kImportingName) != names.end()) {
    return absl::FailedPreconditionError(base::concat(
        path,
        ": an import into this directory has not finished, or a start with restore-from; run it "
        "again, or give a new one"));
  }
  for (const std::string& name : names) {
    if (is_ignored_file(name) || (shared && !is_data_file(name))) continue;
    const bool of_redis =
        base::ends_with_ignoring_case(name, ".rdb") || base::ends_with_ignoring_case(name, ".aof");
    return absl::FailedPreconditionError(base::concat(
        path, ": not a kvorum data directory: it has no identity file and is not empty (",
        absl::CHexEscape(name), "); give an empty or a new directory",
        of_redis ? ", or dbfilename or appendfilename to import that file" : ""));
  }
  return absl::OkStatus();
}

// The first versions did not note in the identity that there is a log: look for its files.
absl::StatusOr<bool> holds_log(FileSystem& files, const std::string& path) {
  const auto names = files.list(path);
  if (!names.ok()) return names.status();
  return std::any_of(names->begin(), names->end(), [](const std::string& name) {
    return parse_segment_file_name(name).has_value() ||
           (is_snapshot_file(name) && name.ends_with(kSnapshotSuffix));
  });
}

absl::Status rewrite(FileSystem& files, DataDirectory& directory, Identity identity) {
  absl::Status status = save_identity(files, directory.path, identity);
  if (status.ok()) directory.identity = identity;
  directory.saved |= status.ok();
  return status;
}

// A backup of one node can restore any other node.
void take_over(Identity& restored, const Identity& newborn) {
  restored.node = newborn.node;
  if (restored.instance == InstanceId{}) restored.instance = newborn.instance;
}

absl::StatusOr<Identity> read_or_create(FileSystem& files, const std::string& path,
                                        const Identity& newborn, uint32_t newest, bool shared,
                                        bool& born) {
  auto identity = read_file(files, path, newest);
  born = absl::IsNotFound(identity.status());
  if (!born) return identity;
  const auto names = files.list(path);
  if (!names.ok()) return names.status();
  if (absl::Status status = check_empty(path, *names, shared); !status.ok()) return status;
  Identity result = newborn;
  result.boot = 0;
  result.has_log = false;
  return result;
}

}  // namespace

std::string hex(const std::array<uint8_t, 16>& id) {
  return absl::BytesToHexString({reinterpret_cast<const char*>(id.data()), id.size()});
}

absl::Status save_identity(FileSystem& files, const std::string& path, Identity& identity) {
  absl::Status status = write_identity(files, path, identity);
  if (!absl::IsResourceExhausted(status)) return status;
  constexpr uint64_t kRoomBytes = 16 << 10;
  const absl::Status room = shorten_spares(files, path, kRoomBytes);
  return room.ok() ? write_identity(files, path, identity) : status;
}

absl::StatusOr<Identity> read_identity(FileSystem& files, const std::string& path) {
  return read_file(files, path, newest_version());
}

absl::StatusOr<DataDirectory> open_data_directory(FileSystem& files, const std::string& path,
                                                  const Identity& newborn, uint32_t newest,
                                                  bool shared) {
  const std::string trimmed = without_slashes(path);
  DataDirectory directory;
  directory.path = trimmed;
  const auto before = files.list(trimmed);
  if (absl::IsNotFound(before.status())) {
    if (absl::Status status = make_directory(files, trimmed); !status.ok()) return status;
  } else if (!before.ok()) {
    return before.status();
  } else {
    // Check before the lock file is made: not even that is left in somebody else's directory.
    const auto identity = read_or_create(files, trimmed, newborn, newest, shared, directory.born);
    if (!identity.ok()) return identity.status();
  }
  auto lock = lock_directory(files, trimmed);
  if (!lock.ok()) return lock.status();
  directory.lock = *std::move(lock);
  const auto identity = read_or_create(files, trimmed, newborn, newest, shared, directory.born);
  if (!identity.ok()) return identity.status();
  directory.identity = *identity;
  if (before.ok() && std::find(before->begin(), before->end(), kImportingName) != before->end()) {
    files.remove(join_path(trimmed, kImportingName)).IgnoreError();  // that import has finished
  }
  if (identity->restored) take_over(directory.identity, newborn);
  if (directory.identity.node != newborn.node) {
    return absl::FailedPreconditionError(base::concat(
        trimmed, ": belongs to node ", identity->node.value(), ", this is node ",
        newborn.node.value(), ": give the directory of this node, or the id of that one"));
  }
  if (!directory.identity.has_log && !directory.identity.restored) {
    const auto held = holds_log(files, trimmed);
    if (!held.ok()) return held.status();
    directory.identity.has_log = directory.first_start_unfinished = *held;
  }
  const auto copied = is_copy(files, trimmed, directory.identity);
  if (!copied.ok()) return copied.status();
  directory.identity.copied |= *copied;
  ++directory.identity.boot;
  absl::Status status = save_identity(files, trimmed, directory.identity);
  const bool readable = directory.identity.has_log && !directory.identity.restored;
  directory.saved = status.ok();
  if (!status.ok() && !(absl::IsResourceExhausted(status) && readable)) return status;
  return directory;
}

bool is_member(const Identity& identity) { return identity.incarnation != Incarnation{}; }

absl::Status join_cluster(FileSystem& files, DataDirectory& directory,
                          const Incarnation& incarnation, uint64_t hash_seed, uint32_t version) {
  CHECK(!is_member(directory.identity));
  CHECK(incarnation != Incarnation{});
  Identity identity = directory.identity;
  identity.incarnation = incarnation;
  identity.hash_seed = hash_seed;
  identity.version = std::max(identity.version, version);
  return rewrite(files, directory, identity);
}

absl::Status note_log(FileSystem& files, DataDirectory& directory) {
  if (directory.identity.has_log && !directory.identity.copied) return absl::OkStatus();
  Identity identity = directory.identity;
  identity.has_log = true;
  identity.copied = false;
  const bool was_restored = std::exchange(identity.restored, false);
  absl::Status status = rewrite(files, directory, identity);
  if (status.ok() && was_restored) {
    files.remove(join_path(directory.path, kRestoredMembershipName)).IgnoreError();
  }
  return status;
}

absl::Status note_version(FileSystem& files, const std::string& path, Identity identity,
                          uint32_t version) {
  CHECK_GE(version, identity.version);
  identity.version = version;
  return write_identity(files, path, identity);
}

absl::Status renew_instance(FileSystem& files, DataDirectory& directory,
                            const InstanceId& instance) {
  CHECK(instance != directory.identity.instance);
  Identity identity = directory.identity;
  identity.instance = instance;
  identity.has_log = false;
  return rewrite(files, directory, identity);
}

absl::Status begin_restored_directory(FileSystem& files, const std::string& path) {
  const std::string trimmed = without_slashes(path);
  const auto names = files.list(trimmed);
  if (names.ok() && std::any_of(names->begin(), names->end(), [](const std::string& name) {
        return name != kLostAndFoundName;
      })) {
    return absl::AlreadyExistsError(
        base::concat(trimmed, ": exists and is not empty; give a new directory"));
  }
  if (!names.ok() && !absl::IsNotFound(names.status())) return names.status();
  return make_directory(files, trimmed);
}

absl::Status finish_restored_directory(FileSystem& files, const std::string& path,
                                       Identity identity) {
  CHECK(is_member(identity));
  identity.instance = InstanceId{};
  identity.boot = 0;
  identity.has_log = false;
  identity.restored = true;
  return write_identity(files, without_slashes(path), identity);
}

absl::Status remove_restored_directory(FileSystem& files, const std::string& path) {
  const std::string trimmed = without_slashes(path);
  const auto names = files.list(trimmed);
  if (!names.ok()) return names.status();
  if (std::find(names->begin(), names->end(), kIdentityName) != names->end()) {
    return absl::OkStatus();
  }
  absl::Status result;
  for (const std::string& name : *names) {
    if (name != kLostAndFoundName) result.Update(files.remove(join_path(trimmed, name)));
  }
  return result;
}

}  // namespace kvorum::storage
