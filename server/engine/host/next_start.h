// After the loss of its disk a node knows only its files and flags. So it may become part of a
// cluster, a region or a deployment of shards only if those say so. Otherwise it would start as a
// new, empty server, and take the writes of clients that still know its address.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "base/text.h"
#include "server/engine/host/host.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

// `missing` names the options that its argument lacks. Returns an error text with the remedy, or
// nothing if the next start has them all, or would fail and so serve nobody. Blocks on the disk.
[[nodiscard]] inline std::string why_next_start_forgets(
    Host& host, absl::FunctionRef<std::string(const Options&)> missing) {
  const std::optional<OptionTable> saved = host.read_configuration();
  const std::string names = saved.has_value() ? missing(saved->values()) : "";
  if (names.empty()) return {};
  // kvorum-ctl looks for "files and flags lack".
  return base::concat("this node's files and flags lack ", names,
                      ", so it would serve as a new, empty server if it lost its disk. Send CONFIG "
                      "REWRITE, or edit its files, or restart it with these flags");
}

}  // namespace kvorum::server
