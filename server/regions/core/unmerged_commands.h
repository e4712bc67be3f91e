// Whether a command may depend on changes that have arrived and are not merged yet
// (docs/internals/region-protocol.md, Quorums). Belongs to the loop.
#pragma once

#include "server/engine/dispatch/request_ids.h"
#include "server/engine/node.h"
#include "server/regions/merge/merger.h"

namespace kvorum::server {

// During a long merge a script is judged only by its declared keys, so call this again for each
// command inside the script.
[[nodiscard]] bool meets_unmerged_key(Node& node, const Merger& merger, const Session& session,
                                      const Invocation& invocation);

}  // namespace kvorum::server
