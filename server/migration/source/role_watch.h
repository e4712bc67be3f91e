// Asks the source each second whether it is a master, so that SENTINEL sends clients there only
// while it takes writes. Every node asks for itself, as Sentinels do. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/engine/node.h"
#include "server/migration/source/source_probe.h"

namespace kvorum::server {

class RoleWatch {
 public:
  explicit RoleWatch(Node& node) : node_(node) {}

  // `address`: the source's; empty: there is none to watch.
  void tick(std::string_view address);

 private:
  void report(bool is_master);

  Node& node_;
  std::string address_;
  std::optional<SourceProbe> probe_;
  int64_t ask_at_us_ = 0;  // monotonic
};

}  // namespace kvorum::server
