// Clients that begin each command at any node, and follow -MOVED. All that they see must be
// linearizable, also if they repeat a write with its request id at another shard.
#pragma once

#include <array>
#include <deque>
#include <vector>

#include "tests/simulation/regions/federation.h"
#include "tests/simulation/shards/shard_sites.h"
#include "tests/simulation/simulation.h"
#include "tests/support/history.h"

namespace kvorum::simulation {

class SlotClients {
 public:
  explicit SlotClients(Federation& federation);

  // They then log in as a user, who has another id at each shard. Lets time pass.
  void add_user();
  void start();
  // Each pair of keys is then read once more, until that succeeds.
  void finish();
  [[nodiscard]] bool finished() const { return active_ == 0; }
  void judge(Result& result);

 private:
  void think(RequestLine& line);
  void begin(RequestLine& line);
  void send(RequestLine& line, const Operation& operation, Endpoint node);
  void send_commands(RequestLine& line, const Operation& operation, Endpoint node);
  void send_again(RequestLine& line, const Operation& operation);
  void conclude(Operation operation, Endpoint node, const resp::Reply* reply);

  Federation& federation_;
  World& world_;
  Random random_;
  std::deque<RequestLine> lines_;
  std::array<std::vector<Operation>, kTags> pairs_;  // the history of two keys with one hash tag
  bool logs_in_ = false;
  bool finishing_ = false;
  std::vector<int> unread_;  // since finish()
  size_t active_ = 0;
  uint64_t values_ = 0;
};

}  // namespace kvorum::simulation
