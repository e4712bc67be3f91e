#include "storage/log/import_directory.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/text.h"
#include "storage/disk/whole_file.h"
#include "storage/log/directory_files.h"
#include "storage/log/restored_membership.h"
#include "storage/log/segment.h"
#include "storage/log/users_mark.h"

namespace kvorum::storage {
namespace {

// What an import or a restore writes before the identity.
bool is_leftover(std::string_view name) {
  if (is_snapshot_file(name) || is_download(name)) return true;
  if (name.ends_with(".tmp")) name.remove_suffix(4);
  return name == kUsersMarkName || name == kRestoredMembershipName;
}

// What a node writes before its identity says that it is a member.
bool is_birth_file(std::string_view name) { return name == "birth" || name == "birth.tmp"; }

}  // namespace

bool is_download(std::string_view name) {
  // rclone may shorten the name of an unfinished file.
  if (name.starts_with("log-") && name.ends_with(".partial")) return true;
  return (name.starts_with("snap-") && name.find(".kvs") != std::string_view::npos) ||
         (name.starts_with("log-") && name.find(".kva") != std::string_view::npos);
}

ImportDirectory::ImportDirectory(FileSystem& files, const std::string& path, bool first_start)
    : files_(files), path_(without_slashes(path)), first_start_(first_start) {}

absl::Status ImportDirectory::check_unused(bool shared) const {
  const auto names = files_.list(path_);
  if (!names.ok()) return absl::IsNotFound(names.status()) ? absl::OkStatus() : names.status();
  const bool interrupted = std::ranges::find(*names, kImportingName) != names->end();
  const bool takes_over = takes_over_identity();
  for (const std::string& name : *names) {
    if (is_ignored_file(name) || name == kImportingName) continue;
    if (interrupted && is_leftover(name)) continue;
    // The rclone of a killed server may have gone on downloading after the cleanup.
    if (takes_over && (name == kIdentityName || is_birth_file(name) || is_download(name))) continue;
    if (shared && name != kIdentityName && !is_data_file(name) && !is_download(name)) continue;
    return absl::AlreadyExistsError(base::concat(
        path_, ": exists and is not empty (", absl::CHexEscape(name), "); give a new directory"));
  }
  return interrupted && first_start_ ? check_mark_is_own() : absl::OkStatus();
}

absl::Status ImportDirectory::check_mark_is_own() const {
  const auto size = size_of_file(files_, join_path(path_, kImportingName));
  if (!size.ok() || *size == 0) return size.status();
  return absl::FailedPreconditionError(
      base::concat(path_,
                   ": an import into this directory has not finished; run kvorum-wal import again, "
                   "or give a new one"));
}

// That of a first start is the empty one: no crash can leave it half written, and so keep the next
// start from importing.
absl::Status ImportDirectory::make_mark() const {
  const std::string path = join_path(path_, kImportingName);
  auto mark = files_.open(path, OpenMode::kCreate);
  if (absl::IsAlreadyExists(mark.status())) mark = files_.open(path, OpenMode::kReadWrite);
  if (!mark.ok() || first_start_) return mark.status();
  return write_and_sync(**mark, "kvorum-wal\n");
}

bool ImportDirectory::takes_over_identity() const {
  if (!first_start_) return false;
  const auto identity = read_identity(files_, path_);
  return identity.ok() && !is_member(*identity);
}

// The identity goes last: a file `birth` without one would look like data.
// REQUIRES: check_unused() has passed under the lock.
absl::Status ImportDirectory::remove_identity() const {
  const auto names = files_.list(path_);
  if (!names.ok()) return names.status();
  if (std::ranges::find(*names, kIdentityName) == names->end()) return absl::OkStatus();
  for (const std::string& name : *names) {
    if (!is_birth_file(name)) continue;
    if (absl::Status status = files_.remove(join_path(path_, name)); !status.ok()) return status;
  }
  if (absl::Status status = files_.sync_directory(path_); !status.ok()) return status;
  return files_.remove(join_path(path_, kIdentityName));
}

absl::Status ImportDirectory::remove_leftovers() const {
  const auto names = files_.list(path_);
  if (!names.ok()) return names.status();
  for (const std::string& name : *names) {
    if (!is_leftover(name) && name != kTemporaryIdentity) continue;
    if (absl::Status status = files_.remove(join_path(path_, name)); !status.ok()) return status;
  }
  return files_.sync_directory(path_);
}

absl::Status ImportDirectory::begin(bool shared) {
  // Check before the lock file is made: not even that is left in somebody else's directory.
  if (absl::Status status = check_unused(shared); !status.ok()) return status;
  if (absl::IsNotFound(files_.list(path_).status())) {
    if (absl::Status status = make_directory(files_, path_); !status.ok()) return status;
  }
  auto lock = lock_directory(files_, path_);
  if (!lock.ok()) return lock.status();
  if (absl::Status status = check_unused(shared); !status.ok()) return status;
  lock_ = *std::move(lock);
  if (absl::Status status = make_mark(); !status.ok()) return status;
  if (absl::Status status = remove_identity(); !status.ok()) return status;
  return remove_leftovers();
}

absl::Status ImportDirectory::finish(const Identity& identity) {
  if (absl::Status status = finish_restored_directory(files_, path_, identity); !status.ok()) {
    return status;
  }
  // The first start removes what stays.
  files_.remove(join_path(path_, kImportingName)).IgnoreError();
  lock_ = nullptr;
  return absl::OkStatus();
}

absl::Status ImportDirectory::discard() {
  if (lock_ == nullptr) return absl::OkStatus();
  // If only the last sync has failed, or begin() has not got far, the identity is there, and the
  // directory is whole.
  const auto identity = files_.open(join_path(path_, kIdentityName), OpenMode::kRead);
  if (!absl::IsNotFound(identity.status())) return identity.status();
  if (absl::Status status = remove_leftovers(); !status.ok()) return status;
  files_.remove(join_path(path_, kImportingName)).IgnoreError();
  return files_.remove(join_path(path_, kLockName));
}

}  // namespace kvorum::storage
