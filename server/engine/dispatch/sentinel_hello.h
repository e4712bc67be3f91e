// What shows that a real Sentinel watches a server.
#pragma once

#include <string_view>

#include "resp/parser.h"
#include "server/engine/interfaces/migration_status.h"
#include "server/engine/replies/sentinel_channels.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

// For a session that is not logged in. A source's Sentinel that cannot log in would let the other
// replicas wait for this one after a failover. It passes over a replica that has hung up.
inline void dismiss_sentinel(const MigrationStatus& migration, Session& session,
                             resp::Arguments arguments) {
  if (migration.follows_source() && arguments.size() > 1 && arguments[1] == kSentinelHelloChannel) {
    session.close_when_sent();
  }
}

}  // namespace kvorum::server
