// Whether a cluster may use something outside itself that its data or options name: other regions,
// a source, an archive. A copy of a cluster names those of its original.
#pragma once

#include <cstdint>

namespace kvorum::server {

enum class OutsideUse : uint8_t {
  kAllowed,
  kNotYet,      // the cluster has new addresses, and is asking whether its original still runs
  kOfOriginal,  // the cluster is a copy
};

}  // namespace kvorum::server
