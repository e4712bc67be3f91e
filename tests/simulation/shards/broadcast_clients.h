// A subscriber at every node of every shard, and a publisher at any. No message may arrive twice.
#pragma once

#include <map>
#include <set>
#include <string>

#include "tests/simulation/regions/federation.h"

namespace kvorum::simulation {

class BroadcastClients {
 public:
  explicit BroadcastClients(Federation& federation) : federation_(federation) {}

  // Publishes, and replaces lost subscribers, from now on.
  void start();
  // REQUIRES: nothing has failed for a while.
  void demand_delivery();

 private:
  struct Subscriber {
    SimulatedNetwork::ConnectionId connection = 0;
    resp::ReplyReader reader;
    std::set<std::string> got;
  };

  void subscribe(Endpoint node);

  Federation& federation_;
  World& world_ = federation_.world();
  RequestLine publisher_{world_, /*patience_us=*/3'000'000};
  std::map<Endpoint, Subscriber> subscribers_;
  uint64_t published_ = 0;
};

}  // namespace kvorum::simulation
