// What all parts of one simulation share: time, randomness, the network, the parameters, the
// verdict.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/text.h"
#include "resp/reply_reader.h"
#include "storage/disk/types.h"
#include "tests/simulation/event_queue.h"
#include "tests/simulation/faults.h"
#include "tests/simulation/parameters.h"
#include "tests/simulation/simulated_network.h"
#include "tests/simulation/trace.h"
#include "tests/simulation/virtual_clock.h"
#include "tests/support/random.h"

namespace kvorum::simulation {

class SimulatedBucket;
class SimulatedNode;

// What the node knows about a reply to a client and the client does not.
struct ReplyFacts {
  bool leading = false;     // executed by a node that believed to lead
  bool knows_time = false;  // which knew the cluster's time of day
  bool cannot_log = false;  // by a follower without a leader, or an only voter on a full disk
};

// Is told of events after they have happened.
class Observer {
 public:
  virtual ~Observer() = default;
  virtual void process_started(SimulatedNode& node) = 0;
  // Called just before the process and its memory are gone.
  virtual void process_ends(SimulatedNode& node) = 0;
  virtual void disk_wiped(SimulatedNode& node) = 0;
  // In the middle of a turn, after each input.
  virtual void input_handled(SimulatedNode& node) = 0;
  // The node has handled some input, and everything that this has caused.
  virtual void turn_ended(SimulatedNode& node) = 0;
  // A reply leaves the node for the client.
  virtual void reply_leaves(SimulatedNetwork::ConnectionId connection, const resp::Reply& reply,
                            const ReplyFacts& facts) = 0;
};

// The members of the cluster, by the membership in force at the leader of the newest term.
struct Members {
  storage::Term term{0};
  storage::Lsn lsn{0};
  std::set<Endpoint> all, voters, learners_for_good;
  bool committed = true;  // else another one may still win: nothing may be lost because of this one
};

struct World {
  World(const Parameters& drawn, bool print)
      : parameters(drawn),
        random(drawn.seed),
        trace(print),
        network(queue, parameters, faults, trace) {
    for (int id = 1; id <= parameters.nodes; ++id) {
      members.all.insert(static_cast<Endpoint>(id));
      members.voters.insert(static_cast<Endpoint>(id));
    }
  }

  const Parameters parameters;
  EventQueue queue;
  Random random;
  Trace trace;
  Verdict verdict;
  FaultCounters faults;
  SimulatedNetwork network;
  Observer* observer = nullptr;
  SimulatedBucket* bucket = nullptr;  // null: there is no archive
  Members members;

  // The true time of day.
  int64_t unix_ms() const { return (VirtualClock::kEpochUs + now_us()) / 1000; }
  int64_t now_us() const { return queue.now_us(); }
  template <class... Parts>
  void print(const Parts&... parts) {
    if (trace.printing()) trace.print(base::concat(parts...));
  }
  template <class... Parts>
  void fail(const Parts&... parts) {
    verdict.fail(base::concat(parts...));
  }
};

}  // namespace kvorum::simulation
