// The one place that decides whether a client may run a command. It is asked before a command is
// queued, forwarded or run, again at the leader, before a waiting one runs again, and for each
// command of a transaction or script. Belongs to the loop.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/text.h"
#include "resp/parser.h"
#include "server/engine/access/account.h"
#include "server/engine/access/denial_log.h"
#include "server/engine/command/command.h"
#include "server/engine/host/link_protocol.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

// Another node authenticates with the cluster's secret, not with a password.
inline bool is_peer_hello(const Command& command, resp::Arguments arguments) {
  return (command.flags & command_flag::kFromPeers) && arguments.size() >= 2 &&
         base::equal_ignoring_case(arguments[1], "hello");
}

// Null unless the command claims to come from another cluster's leader.
inline const LinkProtocol* link_protocol_of(const Command& command, resp::Arguments arguments) {
  const bool may_be = (command.flags & command_flag::kFromPeers) && arguments.size() >= 2;
  return may_be ? find_link_protocol(arguments[1]) : nullptr;
}

// Such a leader authenticates with the protocol's secret.
inline bool is_from_other_cluster(const Command& command, resp::Arguments arguments) {
  return link_protocol_of(command, arguments) != nullptr;
}

// True for most commands that are allowed; for the others find_denial() has to be asked.
[[gnu::always_inline]] inline bool plainly_allowed(const Session& session, const Command& command,
                                                   resp::Arguments arguments) {
  return session.authenticated &&
         (!session.login.restricted || session.login.account->plainly_allows(command, arguments));
}

// Changes nothing. REQUIRES: the arguments fit the command's arity.
[[nodiscard]] Denial find_denial(Node& node, const Session& session, const Command& command,
                                 resp::Arguments arguments);
// Checks the rights of `account` instead of the session's user, as for ACL DRYRUN.
[[nodiscard]] Denial find_denial(Node& node, Account& account, const Session& session,
                                 const Command& command, resp::Arguments arguments);
// Counts the denial, adds it to ACL LOG, and returns the error.
[[nodiscard]] std::string deny(Node& node, Session& session, const Command& command,
                               const Denial& denial);
// Calls find_denial() and, if needed, deny(). Empty: the command may run.
[[nodiscard]] inline std::string check_rights(Node& node, Session& session, const Command& command,
                                              resp::Arguments arguments) {
  if (plainly_allowed(session, command, arguments)) return {};
  const Denial denial = find_denial(node, session, command, arguments);
  return denial ? deny(node, session, command, denial) : std::string();
}

// True for commands that an administrator needs in an outage. They are checked against the last
// known users once the node has found that it cannot get newer ones.
[[nodiscard]] bool serves_in_outage(const Command& command);
// The error for every command while Users::known() is false.
[[nodiscard]] std::string why_users_unknown(Node& node);

// Records the attempt in the statistics and ACL LOG of the node that the client is connected to.
void note_denied_attempt(Node& node, const Session& session, DeniedAttempt attempt);
// "User bob has no permissions to run the 'get' command". `names_object`: the key or channel too.
[[nodiscard]] std::string denial_text(std::string_view user, const Denial& denial,
                                      bool names_object);

// The user and password in AUTH or HELLO; nullopt if there are none.
struct GivenPassword {
  std::string_view user, password;
};
[[nodiscard]] std::optional<GivenPassword> password_in(const Command& command,
                                                       resp::Arguments arguments);

// True if the command may run while this node's users may be out of date, for example because it
// only concerns the connection or reports the node's status.
[[nodiscard]] bool runs_with_stale_users(const Session& session, const Command& command);

}  // namespace kvorum::server
