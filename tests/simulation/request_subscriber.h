// Listens at one node to what the requests of request_history.h publish. It fails the run if a
// connection gets a message twice, and notes in the history when each was first heard.
#pragma once

#include <cstddef>
#include <set>

#include "resp/reply_reader.h"
#include "tests/simulation/log_checker.h"
#include "tests/simulation/request_history.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation {

class RequestSubscriber {
 public:
  RequestSubscriber(World& world, RequestHistory& history, const LogChecker& logs, Endpoint node)
      : world_(world), history_(history), logs_(logs), node_(node) {}

  void connect();

 private:
  void reconnect();
  void arrived(const resp::Reply& reply);

  World& world_;
  RequestHistory& history_;
  const LogChecker& logs_;
  const Endpoint node_;
  SimulatedNetwork::ConnectionId connection_ = 0;
  resp::ReplyReader reader_;
  std::set<size_t> heard_;  // on this connection
};

}  // namespace kvorum::simulation
