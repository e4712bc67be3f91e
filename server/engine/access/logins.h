// Authenticates sessions, and applies ACL changes to them: a session gets its user's new rights,
// and is closed if the user is deleted or loses the right to something that the session receives (a
// subscription, MONITOR, tracking, a replication feed). Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/engine/access/users.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/replies/monitor.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

class PubSub;
class Tracking;

[[nodiscard]] std::string_view user_name_of(const Session& session);

class Logins {
 public:
  Logins(const Options& options, const TurnClock& clock, Users& users, const Sessions& sessions,
         PubSub& pubsub, Monitors& monitors, const Tracking& tracking,
         const ClusterHandle& cluster);

  // True if the default user can log in without a password.
  [[nodiscard]] bool default_is_open();
  // Tries the logins that need no AUTH: rescue socket, TLS certificate, default user. Call it for a
  // new session, on RESET, and again when Session::connection has changed. The *rescue socket*
  // is the Unix socket with `rescue-access` on: its clients get every right, to end a lockout.
  void begin(Session& session);
  // True if the user could log in with this credential now. Changes no session.
  [[nodiscard]] bool accepts(std::string_view user, const Credential& credential);
  // Returns false, and leaves the session unchanged, if the login is rejected.
  [[nodiscard]] bool log_in(Session& session, std::string_view user, const Credential& credential);

  // --- The cluster's login. A member does not know it while it loads, before it first hears of it,
  // and while the password that it has started with is on its way to the log. Its own requirepass
  // logs clients in meanwhile, but only for probes (place_by_trusted_users()).
  [[nodiscard]] bool knows_cluster_login() const { return knows_cluster_login_; }
  void await_cluster_login() { knows_cluster_login_ = false; }
  // Ends that state, and the sessions whose login the cluster would not have accepted.
  void review_by_cluster_login();

  // --- Forwarding: a follower describes its client's login, and the leader repeats it.
  [[nodiscard]] RemoteLogin describe(const Session& session) const;
  void log_in_remote(Session& session, const RemoteLogin& login);
  // For a client of another shard, where its user has another id. False: there is no such user.
  [[nodiscard]] bool log_in_by_name(Session& session, std::string_view user);

  // --- ACL changes.
  // Checks all sessions against the changed users. `running`: the session that did it, or null.
  void review(Session* running);
  // Closes the revoked sessions that were waiting for the replies to forwarded commands.
  void end_turn() {
    if (any_revoked_) close_revoked();
  }
  // Ends all sessions that have a subscription, and returns their number.
  size_t drop_subscribers();

  // --- Stale users. ACL changes travel in the log, so a node that is behind or cut off may lack
  // some. It may treat its users as current for two heartbeats after it was last known to be up to
  // date, so a revoked right can be used for that long.
  // Fetches the end of that period from the cluster, and returns it (monotonic).
  int64_t update_sure_until();
  [[nodiscard]] int64_t sure_until_us() const { return sure_until_us_; }
  // False if the login was checked against users that may be stale. See Login::unverified_us.
  [[nodiscard]] bool is_verified(const Login& login) const {
    return knows_cluster_login_ &&
           (login.unverified_us == 0 || login.unverified_us <= sure_until_us_);
  }
  // Call it when the node has caught up with the leader since the session logged in.
  static void mark_verified(Session& session) { session.login.unverified_us = 0; }
  // True if a client has logged in here after sure_until_us(), even if it has left since.
  [[nodiscard]] bool any_unverified() const { return newest_unverified_us_ > sure_until_us_; }

 private:
  // Replaces a password that is valid beside the current requirepass by that one.
  [[nodiscard]] Credential with_current_password(const User& user, const Credential& credential);
  [[nodiscard]] bool admits(const User& user, const Credential& credential);
  [[nodiscard]] bool admits_remote(const Account* account, const Login& login);
  void assign(Session& session, std::shared_ptr<Account> account, const Credential& credential);
  void begin_late(Session& session);
  void review_remote(Session& session, std::string_view user, uint64_t id);
  [[nodiscard]] bool keeps_login(Session& session);
  [[nodiscard]] bool may_go_on_listening(const Session& session) const;
  void revoke(Session& session, bool is_running);
  void close_when_answered(Session& session);
  void close_revoked();

  const Options& options_;
  const TurnClock& clock_;
  Users& users_;
  const Sessions& sessions_;
  PubSub& pubsub_;
  Monitors& monitors_;
  const Tracking& tracking_;
  const ClusterHandle& cluster_;
  int64_t sure_until_us_ = INT64_MIN;
  int64_t newest_unverified_us_ = INT64_MIN;
  bool any_revoked_ = false;
  bool knows_cluster_login_ = true;
};

}  // namespace kvorum::server
