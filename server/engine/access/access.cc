#include "server/engine/access/access.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/engine/access/safe_login.h"
#include "server/engine/keys/task_context.h"

namespace kvorum::server {

Access::Access(const TaskContext& task, const Parts& parts)
    : task_(task),
      monitors_(parts.monitors),
      users_(task, parts.keys, parts.find_command, parts.incarnation),
      logins_(task.options, task.clock, users_, parts.sessions, parts.pubsub, parts.monitors,
              parts.tracking, task.cluster),
      denials_(task.options) {}

// The logins are reviewed before the cluster is asked anew: they are to be judged by what the node
// was sure of without this change.
void Access::refresh(Session* running) {
  if (!users_.refresh()) return;
  changed_at_ =
      running != nullptr || task_.log.record_open() ? task_.log.next().lsn : task_.log.last().lsn;
  task_.log.note_settings_change(changed_at_);
  logins_.review(running);
  trusted_until_us_ = std::min(trusted_until_us_, logins_.sure_until_us());  // until update_trust()
}

// Without a secret there is nothing to guard, as anybody can pose as a node. And such a node has to
// take the CONFIG SET that gives it one.
void Access::await_cluster_login() {
  if (lacks_secret(task_.options)) return;
  logins_.await_cluster_login();
  trusted_until_us_ = INT64_MIN;
}

void Access::cluster_login_is_known() {
  logins_.review_by_cluster_login();
  update_trust();
}

void Access::update_trust() {
  const int64_t sure_until_us = logins_.update_sure_until();
  const ClusterStatus& status = task_.cluster.status;
  const bool may_be_stale =
      status.started && !(status.only_voter && task_.log.leading()) && has_users();
  trusted_until_us_ = may_be_stale && !task_.options.trust_stale_users ? sure_until_us : INT64_MAX;
  if (!logins_.knows_cluster_login()) trusted_until_us_ = INT64_MIN;
  monitors_.show_until(trusted_until_us_);
}

void Access::drop_subscribers() {
  update_trust();
  if (trusts_users_at(task_.clock.monotonic_us())) return;
  const size_t dropped = logins_.drop_subscribers();
  if (dropped == 0) return;
  task_.host.log(
      LogLevel::kWarning,
      base::concat(
          "this node has no leader, and cannot tell whether ACL permissions have changed: ",
          dropped, " subscribers are disconnected"));
}

bool Access::needs_read_index_each_heartbeat() const {
  return has_users() || users_.password().in_log() || logins_.any_unverified() ||
         !logins_.knows_cluster_login();
}

void Access::tick(bool may_write) {
  users_.password().tick();
  update_trust();
  if (!task_.cluster.status.started) return;
  if (task_.clock.monotonic_us() <= logins_.sure_until_us() && users_.forget_mark()) {
    logins_.review(nullptr);
  }
  const size_t members = task_.cluster.status.members;
  if (members > 1 && !told_no_secret_) {
    const std::string why = why_secret_is_needed(task_.options, users_);
    told_no_secret_ = !why.empty();
    if (told_no_secret_)
      task_.host.log(LogLevel::kWarning, base::concat("the login is unsafe: ", why));
  }
  if (!task_.cluster.status.serves() || !users_.in_files() || users_.in_log() || !users_.known())
    return;
  std::string obstacle = why_no_first_login(task_.options, users_, members);
  if (may_write && obstacle.empty()) return seed();
  constexpr int64_t kPatienceUs = 5'000'000;
  if (unseeded_since_us_ == 0) unseeded_since_us_ = task_.clock.monotonic_us();
  if (task_.clock.monotonic_us() - unseeded_since_us_ < kPatienceUs) return;
  if (std::exchange(told_unseeded_, true)) return;
  if (obstacle.empty()) {
    obstacle =
        "configure the same users at the leader, or hand leadership to this node with FAILOVER TO";
  }
  task_.host.log(
      LogLevel::kWarning,
      base::concat(
          "the users of the configuration are not in the log, and apply only at this node: ",
          obstacle));
}

void Access::seed() {
  users_.seed();
  refresh();  // before the record is queued, as that marks the data directory
  task_.changes.seal();
  task_.host.log(LogLevel::kInfo, "the users of the configuration are written to the log");
}

}  // namespace kvorum::server
