// Data that runs at new addresses has moved, or is a copy. This asks the old addresses: it is a
// copy if a node with a leader still answers there. Belongs to the loop.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "server/cluster/links/start_probe.h"
#include "server/cluster/members/whereabouts.h"

namespace kvorum::server {

class OriginalSearch {
 public:
  enum class Outcome : uint8_t {
    kSearching,  // call tick() again
    kMoved,      // no original runs at the old addresses
    kCopy,
  };
  struct Result {
    Outcome outcome = Outcome::kSearching;
    std::string address = {};  // with kCopy: where the original runs
  };

  OriginalSearch(StartProbe& probe, const Whereabouts& whereabouts)
      : probe_(probe), whereabouts_(whereabouts) {}

  [[nodiscard]] Result tick(const std::vector<std::string>& old_addresses, int64_t now_us);

 private:
  StartProbe& probe_;
  const Whereabouts& whereabouts_;
  std::map<std::string, StartProbe::Answer> answers_;  // by old address
  int rounds_ = 0;
  int64_t next_round_us_ = 0;  // monotonic
};

}  // namespace kvorum::server
