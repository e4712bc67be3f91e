// Access control (ACL) at this node: owns and coordinates the users, the logins and the log of
// denials. See docs/operate/users.md. Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/engine/access/denial_log.h"
#include "server/engine/access/logins.h"
#include "server/engine/access/users.h"

namespace kvorum::server {

struct TaskContext;

class Access {
 public:
  struct Parts {
    KeyAccess& keys;
    const Sessions& sessions;
    PubSub& pubsub;
    Monitors& monitors;
    const Tracking& tracking;
    CommandLookup::Find find_command;
    ClusterPassword::ReadIncarnation incarnation;
  };
  Access(const TaskContext& task, const Parts& parts);

  Users& users() { return users_; }
  Logins& logins() { return logins_; }
  DenialLog& denials() { return denials_; }

  // Applies the users stored in the keyspace to all sessions. Call it whenever the keyspace may
  // have changed. `running`: the session whose command has changed it.
  void refresh(Session* running = nullptr);
  // `may_write`: this node is the leader, and may log a record that no client has asked for.
  void tick(bool may_write);

  // A member calls the first before it loads its data, and the second when it knows the cluster's
  // login. See Logins::knows_cluster_login().
  void await_cluster_login();
  void cluster_login_is_known();

  // False: a right may have been revoked before this time (monotonic) without this node knowing.
  // Never true unless Logins::knows_cluster_login(). Otherwise always true without users, while
  // the node loads, for the only voter once it leads, and with the option trust-stale-users.
  [[nodiscard]] bool trusts_users_at(int64_t time_us) const { return time_us <= trusted_until_us_; }
  // Recomputes the limit of trusts_users_at() from the cluster's state.
  void update_trust();
  // True if the node should ask the leader at each heartbeat whether it is up to date.
  [[nodiscard]] bool needs_read_index_each_heartbeat() const;
  // Disconnects all subscribers, unless trusts_users_at() holds for the current time.
  void drop_subscribers();
  // An upper bound on the lsn of the last ACL change. Exact if a command at this node made it.
  [[nodiscard]] storage::Lsn changed_at() const { return changed_at_; }

 private:
  [[nodiscard]] bool has_users() const {
    return users_.in_log() || users_.in_files() || !users_.known();
  }
  void seed();

  const TaskContext& task_;
  Monitors& monitors_;
  Users users_;
  Logins logins_;
  DenialLog denials_;
  int64_t trusted_until_us_ = INT64_MAX;
  storage::Lsn changed_at_{0};
  int64_t unseeded_since_us_ = 0;  // since when the configured users have waited to be logged
  bool told_unseeded_ = false, told_no_secret_ = false;
};

}  // namespace kvorum::server
