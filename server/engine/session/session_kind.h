// Who is at the other end of a session.
#pragma once

#include "server/engine/session/session.h"

namespace kvorum::server {

// False for another node of the cluster, and for another cluster's link.
inline bool is_client(const Session& session) {
  return session.peer == storage::NodeId{0} && session.link == nullptr;
}

}  // namespace kvorum::server
