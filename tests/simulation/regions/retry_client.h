// A client of a leaderless world that sends writes again until they are answered. A retry mostly
// changes nothing. It fails the world if any answer comes before W regions have the write.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/simulation/regions/federation.h"

namespace kvorum::simulation {

class RetryClient {
 public:
  explicit RetryClient(Federation& federation);

  void start();
  void stop() { stopped_ = true; }

 private:
  void think();
  void begin_write();
  void send();
  void answered(const resp::Reply* reply);

  Federation& federation_;
  World& world_;
  const RegionPlan& plan_;
  Random random_;
  RequestLine line_;
  const Site* site_ = nullptr;
  QuorumChoice write_quorum_;
  std::string key_;             // of this write alone
  std::vector<Words> attempt_;  // the last reply counts
  uint64_t writes_ = 0;
  int attempts_ = 0;
  bool stopped_ = false;
};

}  // namespace kvorum::simulation
