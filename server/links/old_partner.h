// What an operator is told of a region or shard that is too old to work with. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/text.h"

namespace kvorum::server {

// Names the first release that has storage::kOldestRunningVersion.
inline constexpr std::string_view kUpgradeOldPartner =
    "upgrade it to 0.7.0 or later, and send it MEMBER UPGRADE";

// Goes on after the partner's name.
[[nodiscard]] inline std::string has_old_format(uint32_t version) {
  return base::concat("has format version ", version, ": ", kUpgradeOldPartner);
}

}  // namespace kvorum::server
