#include "storage/archive/origin.h"

#include "base/text.h"
#include "storage/disk/crc32c.h"
#include "storage/disk/whole_file.h"
#include "storage/log/directory_files.h"
#include "storage/log/segment.h"

namespace kvorum::storage {
namespace {

// With the incarnation in the checksum, a file that was left from another cluster does not count.
std::string origin_text(const Incarnation& incarnation, const ArchiveOrigin& origin) {
  const std::string name = origin.name();
  return base::concat(name, "\n", crc32c(name, crc32c(archive_folder_name(incarnation))), "\n");
}

}  // namespace

absl::Status save_restored_from(FileSystem& files, const std::string& directory,
                                const Incarnation& incarnation, const ArchiveOrigin& origin) {
  return replace_file(files, join_path(directory, kRestoredFromName),
                      origin_text(incarnation, origin));
}

absl::Status put_origin(ArchiveStore& store, FileSystem& files, const std::string& directory,
                        const Incarnation& incarnation, uint64_t now_ms) {
  const std::string path = join_path(directory, kRestoredFromName);
  const auto text = read_file_start(files, path, 1024);
  if (absl::IsNotFound(text.status())) return absl::OkStatus();
  if (!text.ok()) return text.status();
  auto origin = parse_origin_name(std::string_view(*text).substr(0, text->find('\n')));
  if (!origin.has_value() || origin_text(incarnation, *origin) != *text) return absl::OkStatus();
  origin->unix_ms = now_ms;
  return store.put(archive_folder_name(incarnation), origin->name(),
                   origin_text(incarnation, *origin));
}

}  // namespace kvorum::storage
