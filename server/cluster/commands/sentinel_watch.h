// Watches the leader and the members as a Sentinel would, and publishes Sentinel's events to this
// node's subscribers. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "storage/disk/types.h"

namespace kvorum::server {

class ClusterView;
class Node;

class SentinelWatch {
 public:
  SentinelWatch(Node& node, const ClusterView& cluster) : node_(node), cluster_(cluster) {}

  // Call at the end of each event loop iteration, so that no leader change is missed.
  void look();

  // For how long this node has found the member down.
  int64_t down_for_us(storage::NodeId member) const;

  // Whether a real Sentinel may make this node the leader. It may do so once after each failure or
  // restart of a node: two groups of Sentinels would otherwise take turns for ever.
  bool may_be_promoted() const { return promotion_ != Promotion::kDone; }
  void promotion_asked() { promotion_ = Promotion::kAsked; }

 private:
  enum class Promotion : uint8_t { kNone, kAsked, kDone };
  struct Seen {
    std::string address;
    std::optional<int64_t> down_since_us = {};  // monotonic
    bool was_master = false;                    // when it was last announced
  };
  struct Event {
    std::string_view channel;
    std::string message;
    int64_t happened_us = 0, due_us = 0;  // monotonic
  };

  void look_at_outage();
  void look_at_leader();
  void look_at_members(bool announce);
  void publish_about_replica(std::string_view event, std::string_view address);
  void publish(std::string_view event, std::string message, int64_t delay_us = 0);
  void send_due_events();

  Node& node_;
  const ClusterView& cluster_;
  int64_t next_look_us_ = 0;
  storage::NodeId believed_leader_{0};  // ClusterView::leader() at the last look
  storage::NodeId master_{0};           // the last leader that clients were sent to
  std::string master_address_;
  bool master_down_ = false;    // there is no leader to send clients to
  bool master_failed_ = false;  // master_ was unreachable: a failover, not a planned transfer
  bool outage_ = false;
  bool had_outage_ = false;
  std::map<storage::NodeId, Seen> members_;
  std::deque<Event> events_;  // not sent yet; sent in this order
  Promotion promotion_ = Promotion::kNone;
};

// REQUIRES: the node was made with make_cluster().
SentinelWatch& sentinel_watch_of(Node& node);

}  // namespace kvorum::server
