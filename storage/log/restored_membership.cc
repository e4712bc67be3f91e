#include "storage/log/restored_membership.h"

#include "base/text.h"
#include "storage/disk/crc32c.h"
#include "storage/disk/whole_file.h"
#include "storage/log/segment.h"

namespace kvorum::storage {
namespace {

std::string with_checksum_line(std::string_view membership) {
  return base::concat(crc32c(membership), "\n", membership);
}

}  // namespace

absl::Status save_restored_membership(FileSystem& files, const std::string& directory,
                                      std::string_view membership) {
  return replace_file(files, join_path(directory, kRestoredMembershipName),
                      with_checksum_line(membership));
}

absl::StatusOr<std::string> load_restored_membership(FileSystem& files,
                                                     const std::string& directory) {
  const std::string path = join_path(directory, kRestoredMembershipName);
  const auto text = read_whole_file(files, path);
  if (absl::IsNotFound(text.status())) return std::string();
  if (!text.ok()) return text.status();
  std::string membership = text->substr(text->find('\n') + 1);
  if (with_checksum_line(membership) == *text) return membership;
  return absl::DataLossError(base::concat(path, ": damaged; run kvorum-wal restore again"));
}

}  // namespace kvorum::storage
