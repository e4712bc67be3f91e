// What shows that a real Sentinel watches a server.
#pragma once

#include <string_view>

#include "resp/parser.h"
#include "server/engine/interfaces/migration_status.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

// At each server that it watches, a Sentinel subscribes to this channel, and every 2 s it publishes
// "ip,port,runid,epoch,master-name,master-ip,master-port,master-epoch" there.
inline constexpr std::string_view kSentinelHelloChannel = "__sentinel__:hello";

// For a session that is not logged in. A source's Sentinel that cannot log in would let the other
// replicas wait for this one after a failover. It passes over a replica that has hung up.
inline void dismiss_sentinel(const MigrationStatus& migration, Session& session,
                             resp::Arguments arguments) {
  if (migration.follows_source() && arguments.size() > 1 && arguments[1] == kSentinelHelloChannel) {
    session.close_when_sent();
  }
}

}  // namespace kvorum::server
