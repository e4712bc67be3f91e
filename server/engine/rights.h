// The one place that decides whether a client may run a command.
#pragma once

#include <string_view>

#include "base/text.h"
#include "resp/parser.h"
#include "server/engine/session/command.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

// Another node authenticates with the cluster's secret, not with the password.
inline bool is_peer_hello(const Command& command, resp::Arguments arguments) {
  return (command.flags & command_flag::kFromPeers) && arguments.size() >= 2 &&
         base::equal_ignoring_case(arguments[1], "hello");
}

// The error if the session may not run the command; empty if it may. Asked before a command is
// queued, forwarded or run, before a waiting one runs again, and for each command of a script.
inline std::string_view missing_right(const Session& session, const Command& command,
                                      resp::Arguments arguments) {
  if (session.authenticated || (command.flags & command_flag::kNoAuth) ||
      is_peer_hello(command, arguments))
    return {};
  return "NOAUTH Authentication required.";
}

}  // namespace kvorum::server
