// A client whose commands arrive at random times, whether or not the last was answered. It counts
// in a key of its connection, so each reply shows whether the commands ran once and in order.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "tests/simulation/pinned_client.h"

namespace kvorum::simulation {

class IndependentWriter final : public PinnedClient {
 public:
  using PinnedClient::PinnedClient;

 private:
  std::vector<CommandWords> setup() override;
  void begin() override;
  void arrived(const resp::Reply& reply) override;
  void send_next();

  std::deque<int64_t> increments_;  // of the unanswered commands; 0: a read
  int64_t count_ = 0;
  int64_t in_doubt_ = 0;  // increments with an unknown outcome, which no reply has shown yet
};

}  // namespace kvorum::simulation
