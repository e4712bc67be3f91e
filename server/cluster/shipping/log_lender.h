// Sends committed records of this node's log to a member that needs them for the archive
// (log_borrower.h). Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>

#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/log/record_log.h"
#include "server/engine/log/segment_reader.h"

namespace kvorum::server {

class LogLender {
 public:
  LogLender(const ClusterView& cluster, Host& host, const TurnClock& clock, RecordLog& log)
      : cluster_(cluster), host_(host), clock_(clock), log_(log) {}

  // A request that cannot be answered yet is dropped: its sender repeats it.
  void receive(storage::NodeId from, const peer::LogWanted& wanted);
  void tick();

 private:
  void send_slice(storage::NodeId to, storage::Lsn first, storage::Lsn last);
  void answer(storage::NodeId to, peer::LogRecords records) const;

  const ClusterView& cluster_;
  Host& host_;
  const TurnClock& clock_;
  RecordLog& log_;
  // Kept between requests, as a new reader has to search its segment.
  std::unique_ptr<SegmentReader> reader_;
  int64_t asked_us_ = 0;  // monotonic
};

}  // namespace kvorum::server
