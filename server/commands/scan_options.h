// The cursor and the options of SCAN, HSCAN, SSCAN and ZSCAN. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "server/engine/command/command.h"
#include "server/engine/options/glob.h"

namespace kvorum::server {

struct ScanOptions {
  std::string_view pattern = "*";
  std::string_view type;  // SCAN only
  bool any_type = true;
  bool names_only = false;  // NOVALUES, NOSCORES
  int64_t count = 10;
  int64_t slot = -1;  // CLUSTERSCAN only; -1: not given

  [[nodiscard]] bool matches(std::string_view name) const {
    return pattern == "*" || glob_matches(pattern, name);
  }
};

// As Redis reads them, with strtoul: an empty one is 0, a sign is taken.
[[nodiscard]] bool read_cursor(CommandContext& context, std::string_view argument,
                               uint64_t& cursor);
// From the argument `first` on: [MATCH pattern] [COUNT count], for SCAN also [TYPE type], for HSCAN
// [NOVALUES], for ZSCAN [NOSCORES].
[[nodiscard]] bool read_scan_options(CommandContext& context, size_t first, ScanOptions& options);

}  // namespace kvorum::server
