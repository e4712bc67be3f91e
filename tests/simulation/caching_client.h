// A client that caches what the others write, with CLIENT TRACKING at any node. It fails the run if
// it is left with a value that the committed log has replaced for longer than
// docs/develop/pubsub-caching.md allows. It knows only its connection's bytes and that log.
#pragma once

#include <cstdint>
#include <deque>
#include <initializer_list>
#include <map>
#include <string>
#include <string_view>

#include "resp/reply_reader.h"
#include "tests/simulation/committed_model.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation {

class CachingClient {
 public:
  CachingClient(World& world, const CommittedModel& model)
      : world_(world), model_(model), random_(world.parameters.seed ^ 0x6361636865u) {}

  void connect();

 private:
  struct Cached {
    std::string value;     // empty: there was no such key
    int64_t stale_us = 0;  // for how long it has differed from the log
  };

  void connected();
  void connection_lost();
  void ask(std::initializer_list<std::string_view> words);
  void begin_round();
  void arrived(const resp::Reply& reply);
  void end_round();

  World& world_;
  const CommittedModel& model_;
  Random random_;
  Endpoint node_ = 0;
  SimulatedNetwork::ConnectionId connection_ = 0;
  resp::ReplyReader reader_;
  std::string out_;
  std::deque<std::string> unanswered_;  // the commands' names
  std::string key_;                     // that this round reads
  std::map<std::string, Cached> cache_;
};

}  // namespace kvorum::simulation
