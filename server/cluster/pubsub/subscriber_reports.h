// Tells the other nodes how many subscribers each channel and pattern has here, and keeps
// RemoteSubscribers up to date with what they tell. docs/internals/replication.md, Subscribers.
// Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/replies/pubsub.h"

namespace kvorum::server {

class SubscriberReports final : private PubSub::Reporter {
 public:
  // A node with subscribers reports at this interval even if nothing has changed. That shows that
  // it is alive: followers send each other no heartbeats.
  static constexpr int64_t kIntervalUs = 500'000;
  // The subscribers of a node that has sent nothing for so long are not counted.
  static constexpr int64_t kSilenceUs = 3'000'000;

  SubscriberReports(const ClusterView& cluster, Host& host, const TurnClock& clock, PubSub& pubsub);

  // Our own link to the peer.
  void link_ready(storage::NodeId peer);
  void link_lost(storage::NodeId peer);
  // The connections that peers have dialled.
  void receive(const Session& from, const peer::Subscribers& report);
  void peer_session_closed(const Session& session);

  // As far as the peer has told. That outlasts its connection, until it is back.
  bool has_subscribers(storage::NodeId peer) const { return with_subscribers_.contains(peer); }

  // These subscriptions of the session are about to end, so the other nodes stop counting them.
  // That lasts while the session's ReadWait::withdrawal_marker is set, or until restore().
  using Names = std::set<std::pair<Subscription, std::string>>;
  void withdraw(const Session& session, Names names);
  void restore(const Session& session);

  void tick();
  void end_turn() { send(); }

 private:
  struct Change {
    size_t reported = 0, now = 0;
  };
  struct Outgoing {
    // Only names whose count differs from the reported one. So channels that come and go while the
    // link is full leave nothing behind.
    std::map<std::pair<Subscription, std::string>, Change> changes;
    int64_t due_us = 0;  // of the next report

    void note(Subscription kind, std::string_view name, size_t before, size_t now);
    peer::Subscribers take_report();
  };
  struct Incoming {
    const Session* session = nullptr;
    RemoteSubscribers::Source source;
    uint64_t messages = 0;  // of any kind, at the last look
    int64_t heard_us = 0;   // TurnClock::patience_us()
  };

  void changed(Subscription kind, std::string_view name, size_t before, size_t now) override;
  void report_now() override;
  size_t withdrawn(Subscription kind, std::string_view name) const;
  void count_withdrawn(const Names& names, int change);
  bool send();  // false: nothing was sent
  void update_reachable();

  const ClusterView& cluster_;
  Host& host_;
  const TurnClock& clock_;
  PubSub& pubsub_;
  std::map<storage::NodeId, Outgoing> outgoing_;  // links that are up
  std::map<uint64_t, Incoming> incoming_;         // by session
  std::set<storage::NodeId> with_subscribers_;
  std::map<uint64_t, std::pair<const Session*, Names>> withdrawals_;  // by session
  std::map<std::pair<Subscription, std::string>, size_t> withdrawn_;
};

}  // namespace kvorum::server
