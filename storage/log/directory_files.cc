#include "storage/log/directory_files.h"

#include <algorithm>
#include <array>
#include <vector>

#include "base/text.h"
#include "storage/log/end_mark.h"
#include "storage/log/restored_membership.h"
#include "storage/log/segment.h"
#include "storage/log/users_mark.h"

namespace kvorum::storage {
namespace {

std::string parent_of(const std::string& path) {
  const size_t slash = path.find_last_of('/');
  return slash == std::string::npos ? "." : slash == 0 ? "/" : path.substr(0, slash);
}

}  // namespace

bool is_snapshot_file(std::string_view name) {
  return name.starts_with("snapshot-") &&
         (name.ends_with(".kvs") || name.ends_with(".tmp") || name.ends_with(".kvs.damaged"));
}

bool is_data_file(std::string_view name) {
  constexpr std::array<std::string_view, 6> kPrefixes = {"segment-", "spare-",    "torn-",
                                                         "damaged-", "orphaned-", "offered-"};
  const auto begins = [name](std::string_view prefix) { return name.starts_with(prefix); };
  return name == "birth" || name == kUsersMarkName || name == kLastCopyName ||
         name == kRestoredMembershipName || is_snapshot_file(name) ||
         (name.ends_with(".wal") && std::ranges::any_of(kPrefixes, begins));
}

bool is_ignored_file(std::string_view name) {
  return name == kLockName || name == kTemporaryIdentity || name == kLostAndFoundName ||
         name == kDumpChecksumName || name == kUnfinishedDumpName ||
         name.starts_with(kSettingsReadName) || name.starts_with(kKeptMomentPrefix) ||
         is_end_mark_file(name);
}

bool is_free_name(std::string_view name) {
  constexpr std::array<std::string_view, 6> kTaken = {
      "", ".", "..", kIdentityName, kImportingName, kClaimName};
  return std::ranges::count(kTaken, name) == 0 && name.find('/') == std::string_view::npos &&
         !is_data_file(name) && !is_ignored_file(name);
}

absl::Status make_directory(FileSystem& files, const std::string& path) {
  std::vector<std::string> parents = {parent_of(path)};
  while (parents.back().size() > 1 && absl::IsNotFound(files.list(parents.back()).status())) {
    parents.push_back(parent_of(parents.back()));
  }
  if (absl::Status status = files.create_directory(path); !status.ok()) return status;
  for (const std::string& parent : parents) {
    if (absl::Status status = files.sync_directory(parent); !status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status put_empty_file(FileSystem& files, const std::string& directory,
                            std::string_view name) {
  const auto file = files.open(join_path(directory, name), OpenMode::kCreate);
  if (!file.ok() && !absl::IsAlreadyExists(file.status())) return file.status();
  return files.sync_directory(directory);
}

absl::StatusOr<std::unique_ptr<FileLock>> lock_directory(FileSystem& files,
                                                         const std::string& path) {
  auto lock = files.lock(join_path(path, kLockName));
  if (absl::IsUnavailable(lock.status())) {
    return absl::UnavailableError(base::concat("another process holds the data directory ", path,
                                               " (its file `lock` is locked)"));
  }
  return lock;
}

std::string without_slashes(std::string path) {
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  return path;
}

}  // namespace kvorum::storage
