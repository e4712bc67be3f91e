// Who may do what at this node: owns the users, the logins and the log of denials, and calls them
// in order. docs/operate/users.md. Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/engine/access/denial_log.h"
#include "server/engine/access/logins.h"
#include "server/engine/access/users.h"
#include "server/engine/log/record_log.h"

namespace kvorum::server {

class Access {
 public:
  struct Parts {
    Host& host;
    const Options& options;
    const TurnClock& clock;
    RecordLog& log;
    KeyAccess& keys;
    const Sessions& sessions;
    PubSub& pubsub;
    Monitors& monitors;
    const Tracking& tracking;
    const ClusterHandle& cluster;
    CommandLookup::Find find_command;
  };
  explicit Access(const Parts& parts);

  Users& users() { return users_; }
  Logins& logins() { return logins_; }
  DenialLog& denials() { return denials_; }

  // Puts in force what the keyspace has. Call it whenever that may have changed. `running`: the
  // session whose command has changed it.
  void refresh(Session* running = nullptr);
  // `may_write`: this node leads, and may make a record of its own accord.
  void tick(bool may_write);

  // False: a right may have been withdrawn before this time (monotonic) without this node knowing.
  // Always true without users, below version 10, for the only voter once it leads, and with the
  // option trust-stale-users.
  [[nodiscard]] bool trusts_users_at(int64_t time_us) const { return time_us <= trusted_until_us_; }
  // Asks the cluster again.
  void update_trust();
  // True if the node should ask the leader at each heartbeat whether it is up to date.
  [[nodiscard]] bool needs_read_index_each_heartbeat() const;
  // Closes the connections of all subscribers, unless this node turns out to trust its users.
  void drop_subscribers();
  // No later record has changed the users in force. Exact if a command at this node changed them.
  [[nodiscard]] storage::Lsn changed_at() const { return changed_at_; }

 private:
  [[nodiscard]] bool has_users() const {
    return users_.in_log() || users_.in_files() || !users_.known();
  }
  void seed();

  Host& host_;
  const Options& options_;
  const TurnClock& clock_;
  RecordLog& log_;
  Monitors& monitors_;
  const ClusterHandle& cluster_;
  Users users_;
  Logins logins_;
  DenialLog denials_;
  int64_t trusted_until_us_ = INT64_MAX;
  storage::Lsn changed_at_{0};
  int64_t unseeded_since_us_ = 0;  // while the users of the files are not in the log
  bool told_unseeded_ = false, told_no_secret_ = false;
};

}  // namespace kvorum::server
