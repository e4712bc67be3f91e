// Watches the leader and the members as a Sentinel would, and publishes Sentinel's events to this
// node's subscribers. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "storage/disk/types.h"

namespace kvorum::server {

class ClusterView;
class Node;
struct HostAndPort;

class SentinelWatch {
 public:
  SentinelWatch(Node& node, const ClusterView& cluster) : node_(node), cluster_(cluster) {}

  // Call at the end of each event loop iteration, so that no leader change is missed.
  void look();

  // The address of the source that the cluster follows, while it takes writes; otherwise empty.
  void set_writable_source(std::string address) { writable_source_ = std::move(address); }
  // The same, but also empty if this node must not send clients there.
  std::string_view source_for_clients() const;
  // A standalone node has no address of its own. Its events name one at which it has been asked.
  void note_asked_at(const HostAndPort& local);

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
  void look_at_source();
  bool has_named_master() const { return master_ != storage::NodeId{0} || master_is_source_; }
  std::string standalone_address() const;
  void note_no_master();
  void note_master(storage::NodeId member, const std::string& address, bool same);
  void publish_about_master(std::string_view event);
  void look_at_members(bool announce);
  void publish_about_replica(std::string_view event, std::string_view address);
  void publish(std::string_view event, std::string message, int64_t delay_us = 0);
  void send_due_events();

  Node& node_;
  const ClusterView& cluster_;
  int64_t next_look_us_ = 0;
  storage::NodeId believed_leader_{0};  // ClusterView::leader() at the last look
  storage::NodeId master_{0};           // the last leader that clients were sent to
  bool master_is_source_ = false;       // they were last sent to the source, and master_ is 0
  bool followed_source_ = false;        // since they were last sent to a leader
  std::string master_address_;
  std::string writable_source_;
  // Monotonic: this node's start, or the end of its last outage. An election does not count.
  std::optional<int64_t> out_of_touch_us_;
  std::string asked_at_;
  bool master_down_ = false;    // there is no master to send clients to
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
