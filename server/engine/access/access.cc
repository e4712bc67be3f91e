#include "server/engine/access/access.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::server {

Access::Access(const Parts& parts)
    : host_(parts.host),
      options_(parts.options),
      clock_(parts.clock),
      log_(parts.log),
      monitors_(parts.monitors),
      cluster_(parts.cluster),
      users_(parts.host, parts.options, parts.keys, parts.find_command),
      logins_(parts.options, parts.clock, users_, parts.sessions, parts.pubsub, parts.monitors,
              parts.tracking, parts.cluster),
      denials_(parts.options) {}

// The logins are reviewed before the cluster is asked anew: they are to be judged by what the node
// was sure of without this change.
void Access::refresh(Session* running) {
  if (!users_.refresh()) return;
  changed_at_ = running != nullptr || log_.record_open() ? log_.next().lsn : log_.last().lsn;
  log_.note_settings_change(changed_at_);
  logins_.review(running);
  trusted_until_us_ = std::min(trusted_until_us_, logins_.sure_until_us());  // until update_trust()
}

void Access::update_trust() {
  const int64_t sure_until_us = logins_.update_sure_until();
  const ClusterStatus& status = cluster_.status;
  const bool may_be_stale = status.started && !(status.only_voter && log_.leading()) &&
                            status.version >= storage::kUsersVersion && has_users();
  trusted_until_us_ = may_be_stale && !options_.trust_stale_users ? sure_until_us : INT64_MAX;
  monitors_.show_until(trusted_until_us_);
}

void Access::drop_subscribers() {
  update_trust();
  if (trusts_users_at(clock_.monotonic_us())) return;
  const size_t dropped = logins_.drop_subscribers();
  if (dropped == 0) return;
  host_.log(LogLevel::kWarning,
            base::concat("this node has no leader, and cannot tell whether rights still hold: ",
                         dropped, " subscribers are disconnected"));
}

bool Access::needs_read_index_each_heartbeat() const {
  return cluster_.status.version >= storage::kUsersVersion &&
         (has_users() || logins_.any_unverified());
}

void Access::tick(bool may_write) {
  update_trust();
  if (!cluster_.status.started) return;
  if (clock_.monotonic_us() <= logins_.sure_until_us() && users_.forget_mark()) {
    logins_.review(nullptr);
  }
  if (has_users() && cluster_.status.members > 1 && options_.cluster_secret.empty() &&
      !std::exchange(told_no_secret_, true)) {
    host_.log(LogLevel::kWarning,
              "there are users and no cluster-secret: any client can pose as a node, and needs no "
              "right then");
  }
  if (!users_.in_files() || users_.in_log() || !users_.known()) return;
  if (may_write && cluster_.status.version >= storage::kUsersVersion) return seed();
  constexpr int64_t kPatienceUs = 5'000'000;
  if (unseeded_since_us_ == 0) unseeded_since_us_ = clock_.monotonic_us();
  if (clock_.monotonic_us() - unseeded_since_us_ < kPatienceUs) return;
  if (std::exchange(told_unseeded_, true)) return;
  host_.log(LogLevel::kWarning,
            base::concat("the users of the configuration are not in the log, and hold only at this "
                         "node: ",
                         cluster_.status.version < storage::kUsersVersion
                             ? cluster_->how_to_upgrade()
                             : "give the leader the same ones, or say FAILOVER"));
}

void Access::seed() {
  users_.seed();
  refresh();  // before the record is queued, as that marks the data directory
  log_.seal();
  host_.log(LogLevel::kInfo, "the users of the configuration are written to the log");
}

}  // namespace kvorum::server
