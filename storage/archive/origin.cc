#include "storage/archive/origin.h"

#include <algorithm>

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

absl::StatusOr<std::optional<ArchiveOrigin>> load_restored_from(FileSystem& files,
                                                                const std::string& directory,
                                                                const Incarnation& incarnation) {
  const auto text = read_file_start(files, join_path(directory, kRestoredFromName), 1024);
  if (absl::IsNotFound(text.status())) return std::optional<ArchiveOrigin>();
  if (!text.ok()) return text.status();
  auto origin = parse_origin_name(std::string_view(*text).substr(0, text->find('\n')));
  if (origin.has_value() && origin_text(incarnation, *origin) != *text) origin.reset();
  return origin;
}

absl::Status put_origin(ArchiveStore& store, FileSystem& files, const std::string& directory,
                        const Incarnation& incarnation, uint64_t now_ms) {
  const auto loaded = load_restored_from(files, directory, incarnation);
  if (!loaded.ok() || !loaded->has_value()) return loaded.status();
  ArchiveOrigin origin = **loaded;
  origin.unix_ms = now_ms;
  origin.restored_ms =
      std::min(origin.restored_ms, now_ms);  // it may be of another machine's clock
  return store.put(archive_folder_name(incarnation), origin.name(),
                   origin_text(incarnation, origin));
}

}  // namespace kvorum::storage
