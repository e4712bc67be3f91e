// Brings the leader's records to each follower: from memory while it keeps up, from the segments on
// disk while it lags, and with a snapshot if the segments begin too late. It holds one slice of the
// log for a follower, however far behind that one is. Belongs to the loop; files are read on a
// background thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "replication/replica.h"
#include "server/cluster/links/peer_link.h"
#include "server/engine/host/host.h"
#include "server/engine/log/record_log.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

class SegmentReader;
struct Statistics;

class Shipper {
 public:
  // All of these outlive it. `link` gives the link to a peer if messages may be sent; `read` is
  // called when a slice has been read: ship() again.
  Shipper(Host& host, const Options& options, RecordLog& log, Statistics& statistics,
          std::function<PeerLink*(storage::NodeId)> link, std::function<void()> read);

  // Sends every follower what it may be sent now. REQUIRES: replica.leading().
  void ship(replication::Replica& replica);
  // This node is no longer the leader.
  void stop();

 private:
  void ship_to(replication::Replica& replica, storage::NodeId follower, PeerLink& link);
  // True if something was sent.
  bool ship_recent(replication::Replica& replica, storage::NodeId follower, PeerLink& link,
                   const replication::Shipment& shipment);
  bool ship_from_disk(replication::Replica& replica, storage::NodeId follower, PeerLink& link,
                      const replication::Shipment& shipment);

  Host& host_;
  const Options& options_;
  RecordLog& log_;
  Statistics& statistics_;
  const std::function<PeerLink*(storage::NodeId)> link_;
  const std::function<void()> read_;
  // For the followers that are fed from the segments.
  std::map<storage::NodeId, std::shared_ptr<SegmentReader>> catchups_;
};

}  // namespace kvorum::server
