#include "storage/disk/cluster_version.h"

// Tests compile this file again with another value, to get a server that passes for a build that
// knows so many versions more (or less).
#ifndef KVORUM_LATER_VERSIONS
#define KVORUM_LATER_VERSIONS 0
#endif

namespace kvorum::storage {

// Alone in this file, so that such a server can link its own definition instead.
uint32_t newest_version() { return 17 + KVORUM_LATER_VERSIONS; }

}  // namespace kvorum::storage
