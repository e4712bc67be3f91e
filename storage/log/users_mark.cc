#include "storage/log/users_mark.h"

#include <algorithm>

#include "storage/log/directory_files.h"
#include "storage/log/segment.h"

namespace kvorum::storage {

bool has_users_mark(FileSystem& files, const std::string& directory) {
  const auto names = files.list(directory);
  if (!names.ok()) return !absl::IsNotFound(names.status());
  return std::ranges::count(*names, kUsersMarkName) != 0;
}

absl::Status put_users_mark(FileSystem& files, const std::string& directory) {
  return put_empty_file(files, directory, kUsersMarkName);
}

absl::Status remove_users_mark(FileSystem& files, const std::string& directory) {
  return files.remove(join_path(directory, kUsersMarkName));
}

}  // namespace kvorum::storage
