#include "storage/log/users_mark.h"

#include <algorithm>

#include "storage/log/segment.h"

namespace kvorum::storage {

bool has_users_mark(FileSystem& files, const std::string& directory) {
  const auto names = files.list(directory);
  if (!names.ok()) return !absl::IsNotFound(names.status());
  return std::ranges::count(*names, kUsersMarkName) != 0;
}

absl::Status put_users_mark(FileSystem& files, const std::string& directory) {
  const auto file = files.open(join_path(directory, kUsersMarkName), OpenMode::kCreate);
  if (!file.ok() && !absl::IsAlreadyExists(file.status())) return file.status();
  return files.sync_directory(directory);
}

absl::Status remove_users_mark(FileSystem& files, const std::string& directory) {
  return files.remove(join_path(directory, kUsersMarkName));
}

}  // namespace kvorum::storage
