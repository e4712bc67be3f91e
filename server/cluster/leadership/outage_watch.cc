#include "server/cluster/leadership/outage_watch.h"

#include <algorithm>

namespace kvorum::server {
namespace {

// In election timeouts, since a leader was last heard of.
constexpr int64_t kElection = 3;
constexpr int64_t kTwoElections = 6;
// Connecting to nodes that start at about the same time.
constexpr int64_t kStartUs = 5'000'000;

}  // namespace

void OutageWatch::look(const Observation& seen) {
  if (seen.led) {
    heard_us_ = std::max(heard_us_, seen.heard_us);
    ever_led_ = true;
    outage_ = false;
    return;
  }
  const int64_t elections = seen.majority_heard || !ever_led_ ? kTwoElections : kElection;
  const int64_t patience_us =
      std::max(elections * seen.election_timeout_us, ever_led_ ? 0 : kStartUs);
  outage_ = seen.now_us - heard_us_ >= patience_us;
}

}  // namespace kvorum::server
