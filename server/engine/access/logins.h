// Logs sessions in, and keeps them in step with the users: a session gets its user's new rights,
// and ends when it has lost its user or what it listens to. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "server/engine/access/users.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/replies/monitor.h"
#include "server/engine/replies/pubsub.h"
#include "server/engine/session/cluster_interface.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

class Tracking;

[[nodiscard]] std::string_view user_name_of(const Session& session);

class Logins {
 public:
  Logins(const Options& options, const TurnClock& clock, Users& users, const Sessions& sessions,
         PubSub& pubsub, Monitors& monitors, const Tracking& tracking,
         const ClusterHandle& cluster);

  // True if anybody who can connect is the default user.
  [[nodiscard]] bool default_is_open();
  // For a new session and RESET: the login that needs no command, if there is one. Call it again
  // when the host has learnt more of the connection.
  void begin(Session& session);
  [[nodiscard]] bool accepts(std::string_view user, const Credential& credential);
  // False if it is not accepted; then the session stays as it was.
  [[nodiscard]] bool log_in(Session& session, std::string_view user, const Credential& credential);

  // --- Forwarding.
  [[nodiscard]] RemoteLogin describe(const Session& session) const;
  void log_in_remote(Session& session, const RemoteLogin& login);

  // --- Changes.
  // The users have changed. `running`: the session whose command has done that, or null.
  void review(Session* running);
  // Ends the sessions that review() has left open for the sake of their forwarded commands.
  void end_turn() {
    if (any_revoked_) close_revoked();
  }
  // Ends all sessions that have a subscription, and returns their number.
  size_t drop_subscribers();

  // --- How new this node's users are. A right may be used for two heartbeats after its withdrawal
  // was answered: so long the node can be sure, after it was last known to be up to date.
  // Asks the cluster, and returns until when (monotonic).
  int64_t update_sure_until();
  [[nodiscard]] int64_t sure_until_us() const { return sure_until_us_; }
  // See Login::unverified_us.
  [[nodiscard]] bool is_verified(const Login& login) const {
    return login.unverified_us == 0 || login.unverified_us <= sure_until_us_;
  }
  // The node has caught up since the session logged in.
  static void mark_verified(Session& session) { session.login.unverified_us = 0; }
  [[nodiscard]] bool any_unverified() const { return newest_unverified_us_ > sure_until_us_; }

 private:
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
};

}  // namespace kvorum::server
