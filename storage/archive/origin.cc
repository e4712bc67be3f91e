#include "storage/archive/origin.h"

#include <algorithm>

#include "base/text.h"
#include "storage/disk/crc32c.h"

namespace kvorum::storage {

// With the incarnation in the checksum, a key that was inherited from another cluster is ignored.
std::string origin_text(const Incarnation& incarnation, const ArchiveOrigin& origin) {
  const std::string name = origin.name();
  return base::concat(name, "\n", crc32c(name, crc32c(archive_folder_name(incarnation))), "\n");
}

std::optional<ArchiveOrigin> parse_origin_text(const Incarnation& incarnation,
                                               std::string_view text) {
  auto origin = parse_origin_name(text.substr(0, text.find('\n')));
  if (origin.has_value() && origin_text(incarnation, *origin) != text) origin.reset();
  return origin;
}

absl::Status put_missing_origin(ArchiveStore& store, const ArchiveFolder& folder,
                                ArchiveOrigin origin) {
  if (folder.origin().has_value()) return absl::OkStatus();
  for (const ArchiveObject& object : folder.objects()) {
    // The first record of a cluster has no time.
    if (object.min_ms != 0) origin.unix_ms = std::min(origin.unix_ms, object.min_ms);
  }
  // The restore may have run on a machine with another clock.
  origin.restored_ms = std::min(origin.restored_ms, origin.unix_ms);
  return store.put(archive_folder_name(folder.incarnation()), origin.name(),
                   origin_text(folder.incarnation(), origin));
}

}  // namespace kvorum::storage
