#include "server/cluster/clean_stop.h"

#include <algorithm>

#include "server/engine/log/disk_writer.h"
#include "storage/log/wal.h"

namespace kvorum::server {

using storage::NodeId;

bool CleanStop::may_stop(bool patient) {
  // No other node can commit the end of this log.
  if (cluster_.leads_alone()) return log_.idle();
  const int64_t now_us = clock_.monotonic_us();
  if (patient || patient_us_ == 0) patient_us_ = now_us;
  if (cluster_.leads()) {
    led_us_ = now_us;
    if (!patient) {
      cluster_.step_down();
    } else if (!cluster_.replica().transferring()) {
      cluster_.transfer(NodeId{0});
    }
    return false;
  }
  // Until the other nodes have heard of the new leader, they forward commands here. This node stays
  // to refuse them, so that they are sent to the new leader. Without an answer their outcome would
  // be unknown.
  const bool leader_known = now_us - led_us_ >= 2 * cluster_.heartbeat_us();
  if (!patient) forwarding_.forwarder().hurry();
  const RemoteSessions& remote = forwarding_.remote_sessions();
  // What was taken for a client has to reach it. That is worth waiting as long as a write may take.
  const bool owes = gates_.any() || forwarding_.forwarder().anything_under_way() ||
                    cluster_.message_sender().owes_messages() ||
                    std::any_of(cluster_.links().begin(), cluster_.links().end(),
                                [&](const auto& row) { return remote.owes_replies(row.first); });
  const bool overdue = now_us - patient_us_ >= 1000 * options_.write_timeout_ms;
  if (!leader_known || (owes && !overdue) || (patient && !remote.streams_ended())) return false;
  cluster_.message_sender().give_up();
  return log_.disk().quiet() && !log_.wal().truncation_pending();
}

}  // namespace kvorum::server
