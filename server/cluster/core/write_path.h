// The second half of a write: from the sealed record to the reply that may leave. Dispatch::run is
// the first half. See docs/internals/architecture.md, The life of a write. Belongs to the loop.
#pragma once

#include <functional>
#include <utility>

#include "storage/log/record.h"

namespace kvorum::storage {
struct HardState;
}

namespace kvorum::server {

class ClusterView;
class MessageReceiver;
class MessageSender;
class Node;
class OrphanMerge;
class OrphanOffer;
class ReadIndex;
class ReplicaDriver;
class SnapshotTransfer;
class SubscriberReports;

class WritePath {
 public:
  struct Parts {
    ReplicaDriver& driver;
    SnapshotTransfer& snapshots;
    ReadIndex& read_index;
    OrphanMerge& orphan_merge;
    OrphanOffer& orphan_offer;
    SubscriberReports& subscriber_reports;
    MessageSender& message_sender;
    MessageReceiver& message_receiver;
    // The applied records have made this cluster a region, or ended that.
    std::function<void()> region_changed;
  };

  WritePath(Node& node, const ClusterView& cluster, Parts parts)
      : node_(node), cluster_(cluster), parts_(std::move(parts)) {}

  // Takes every record as far as it can go now, and waits for nothing. Call it at the end of each
  // turn of the loop, and when something that held records back has ended, such as a full link.
  void advance();
  // A write of the log has ended: see DiskWriter::Events::written.
  void written(storage::Position durable, const storage::HardState& saved);
  // The step of advance() that follows a commit. A follower's ACK leads here at once, through
  // ReplicaDriver::do_ready(), so that a reply need not wait for the end of the turn.
  void open_gates();

 private:
  void propose();
  [[nodiscard]] bool commit();
  void ship();
  void apply();
  void follow_region();
  void ask_leader_and_publish();
  void write();

  Node& node_;
  const ClusterView& cluster_;
  const Parts parts_;
};

}  // namespace kvorum::server
