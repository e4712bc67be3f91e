// A subscriber at every node of every shard, and a publisher at any. From its confirmation on, a
// subscriber gets each answered message once and in its connection's order, or is disconnected.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/simulation/regions/federation.h"

namespace kvorum::simulation {

class BroadcastClients {
 public:
  explicit BroadcastClients(Federation& federation) : federation_(federation) {}

  // Publishes, and replaces lost subscribers, from now on.
  void start();
  // Judges all subscriptions so far. REQUIRES: nothing has failed for a while.
  void demand_delivery();

 private:
  // Its text is its index in messages_.
  struct Message {
    uint64_t connection = 0;  // of the publisher
    std::set<size_t> sites;   // that were promised the messages of its shard when it was sent
    bool answered = false;
  };
  struct Subscription {
    Endpoint node = 0;
    SimulatedNetwork::ConnectionId connection = 0;  // 0: it has ended
    resp::ReplyReader reader;
    std::optional<size_t> first;  // the first message that was sent after the confirmation
    std::set<std::string> got;
    std::map<uint64_t, size_t> newest;  // by Message::connection
  };

  void note_promises();
  void publish();
  void subscribe(Endpoint node);
  void receive(Subscription& subscription, const std::string& text);
  // The messages before `overdue` have had time to arrive.
  void judge(const Subscription& subscription, size_t overdue);

  Federation& federation_;
  World& world_ = federation_.world();
  RequestLine publisher_{world_, /*patience_us=*/3'000'000};
  size_t publishers_site_ = 0;
  uint64_t connections_ = 0;                     // of the publisher so far
  std::map<size_t, std::set<size_t>> promised_;  // by the publisher's site; see Message::sites
  std::vector<Message> messages_;
  std::deque<Subscription> subscriptions_;
  std::map<Endpoint, Subscription*> newest_at_;
};

}  // namespace kvorum::simulation
