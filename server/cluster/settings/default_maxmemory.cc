#include "server/cluster/settings/default_maxmemory.h"

#include <string>

#include "base/text.h"
#include "server/engine/shared_options.h"

namespace kvorum::server {
namespace {

const Option& maxmemory_option() {
  static const Option& option = *OptionTable::find("maxmemory");
  return option;
}

}  // namespace

uint64_t default_maxmemory(const OptionTable& options) {
  return *base::parse_integer<uint64_t>(options.own_default(maxmemory_option()));
}

void set_default_maxmemory(Node& node, uint64_t bytes) {
  if (bytes == 0 || bytes == default_maxmemory(node.options())) return;
  node.options().set_own_default(maxmemory_option(), std::to_string(bytes));
  node.shared_options().set_own_value(maxmemory_option(), std::to_string(bytes));
  node.host().log(LogLevel::kInfo,
                  base::concat("the members' smallest memory-limit gives maxmemory ", bytes));
}

}  // namespace kvorum::server
