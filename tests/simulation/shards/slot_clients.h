// Clients that begin each command at any node, and follow -MOVED. All that they see must be
// linearizable, and each slot must be served by one site.
#pragma once

#include <array>
#include <deque>
#include <optional>
#include <vector>

#include "tests/simulation/regions/federation.h"
#include "tests/simulation/simulation.h"
#include "tests/support/history.h"

namespace kvorum::simulation {

class SlotClients {
 public:
  explicit SlotClients(Federation& federation);

  void start();
  // Each pair of keys is then read once more, until that succeeds.
  void finish();
  [[nodiscard]] bool finished() const { return active_ == 0; }
  void judge(Result& result);

 private:
  // Two keys with one hash tag.
  struct Pair {
    std::vector<Operation> history;
    std::optional<size_t> served_by;
  };

  void think(RequestLine& line);
  void begin(RequestLine& line);
  void send(RequestLine& line, const Operation& operation, Endpoint node);
  void conclude(Operation operation, Endpoint node, const resp::Reply* reply);

  Federation& federation_;
  World& world_;
  Random random_;
  std::deque<RequestLine> lines_;
  std::array<Pair, 12> pairs_;
  bool finishing_ = false;
  std::vector<int> unread_;  // since finish()
  size_t active_ = 0;
  uint64_t values_ = 0;
};

}  // namespace kvorum::simulation
