// Whether a command may depend on changes that have arrived and are not merged yet
// (docs/region-protocol.md, Quorums). Belongs to the loop.
#pragma once

#include "server/engine/node.h"
#include "server/engine/request_ids.h"
#include "server/regions/merge/merger.h"

namespace kvorum::server {

// Judges a script by the keys that it declares, and a transaction as if it did not SELECT. So ask
// again for each command inside them.
[[nodiscard]] bool meets_unmerged_key(Node& node, const Merger& merger, const Session& session,
                                      const Invocation& invocation);

}  // namespace kvorum::server
