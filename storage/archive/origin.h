// Carries the origin of a restored cluster to the archive. The restore puts it into the system
// database, so that every node has it, and the leader makes an object of it. Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "storage/archive/catalog.h"
#include "storage/archive/object_name.h"
#include "storage/archive/store.h"

namespace kvorum::storage {

inline constexpr std::string_view kRestoredFromKey = "restored-from";

// The value of that key, and the contents of the object. `incarnation`: the new one.
[[nodiscard]] std::string origin_text(const Incarnation& incarnation, const ArchiveOrigin& origin);
// Nothing unless origin_text() has made `text` for that incarnation.
[[nodiscard]] std::optional<ArchiveOrigin> parse_origin_text(const Incarnation& incarnation,
                                                             std::string_view text);

// Uploads `origin` if `folder` has none, with a time no later than its oldest object. Blocks.
[[nodiscard]] absl::Status put_missing_origin(ArchiveStore& store, const ArchiveFolder& folder,
                                              ArchiveOrigin origin);

}  // namespace kvorum::storage
