// What an operator is told of a region or shard that is too old to work with. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "base/text.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::server {

[[nodiscard]] inline std::string how_to_upgrade_partner() {
  return base::concat("upgrade it to ", storage::kOldestRunningRelease,
                      " or later, and send it MEMBER UPGRADE");
}

// Goes on after the partner's name.
[[nodiscard]] inline std::string has_old_format(uint32_t version) {
  return base::concat("has format version ", version, ": ", how_to_upgrade_partner());
}

}  // namespace kvorum::server
