// One seed: a cluster of real nodes, clients, faults and all checkers, until the cluster is healed
// and has to work again. Single-threaded; two simulations share nothing.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "storage/log/identity.h"
#include "tests/simulation/archive_checker.h"
#include "tests/simulation/caching_client.h"
#include "tests/simulation/change_consumer.h"
#include "tests/simulation/delivery_clients.h"
#include "tests/simulation/independent_writer.h"
#include "tests/simulation/nemesis.h"
#include "tests/simulation/node_observer.h"
#include "tests/simulation/planned_changes.h"
#include "tests/simulation/progress_checker.h"
#include "tests/simulation/request_client.h"
#include "tests/simulation/request_subscriber.h"
#include "tests/simulation/simulated_bucket.h"
#include "tests/simulation/simulated_client.h"
#include "tests/simulation/simulated_node.h"
#include "tests/simulation/user_clients.h"
#include "tests/simulation/version_checker.h"
#include "tests/simulation/world.h"
#include "tests/support/linearizability.h"

namespace kvorum::simulation {

struct Result {
  std::string failure;  // empty: passed
  uint64_t trace_hash = 0;
  int64_t virtual_us = 0;
  uint64_t events = 0;
  uint64_t operations = 0, acknowledged = 0;
  uint64_t records = 0;    // committed
  uint64_t undecided = 0;  // partitions whose history was too complex to check
  FaultCounters faults;
  // Of a world of regions or witnesses: how often each thing has happened that a campaign has to
  // meet.
  std::map<std::string, uint64_t> met;
};

class Simulation final : public Observer {
 public:
  Simulation(const Parameters& parameters, bool print);
  ~Simulation() override;

  // Runs all of it: faults, healing, checks.
  Result run();

  // --- Step by step, for scenarios.
  void start_nodes();
  void start_clients();
  void make_planned_changes() { planned_changes_.run(); }
  void run_for(int64_t us);
  // Runs until the condition holds; false if it did not within `us`, or something failed.
  bool run_until(const std::function<bool()>& condition, int64_t us);
  void heal() { nemesis_.heal(); }
  // All nodes run, agree and serve, within the time that healing may take; stops the clients.
  void demand_progress();
  // Demands that the version can be raised, as all builds are new now.
  void demand_upgrade();
  // Demands that the consumers of the change stream get all that is committed by now.
  void demand_changes();
  // Demands that the archive, if there is one, gets all that is committed by now.
  void demand_archive();
  Result judge();
  // A running client that stays at this node, and asks for no more than a majority.
  SimulatedClient& add_majority_client(Endpoint node);
  // The state of each node, for a failure.
  std::string what_is_missing();

  World& world() { return world_; }
  SimulatedNode& node(Endpoint id) { return *nodes_[id - 1]; }
  std::vector<std::unique_ptr<SimulatedNode>>& nodes() { return nodes_; }
  SimulatedNode* leader();
  const LogChecker& logs() const { return observer_.logs(); }
  Nemesis& nemesis() { return nemesis_; }
  ClientRecords& records() { return records_; }
  DeliveryClients& delivery_clients() { return delivery_clients_; }
  NodeObserver& node_observer() { return observer_; }
  // REQUIRES for both: the parameters have an archive.
  SimulatedBucket& bucket() { return *bucket_; }
  ArchiveChecker& archive() { return *archive_; }

 private:
  struct LeavingReply {
    SimulatedNetwork::ConnectionId connection;
    resp::Reply reply;
    ReplyFacts facts;
  };

  void process_started(SimulatedNode&) override {}
  void process_ends(SimulatedNode& machine) override { observer_.process_ends(machine); }
  void disk_wiped(SimulatedNode& machine) override { observer_.disk_wiped(machine); }
  void input_handled(SimulatedNode& machine) override { observer_.input_handled(machine); }
  void turn_ended(SimulatedNode& machine) override;
  void reply_leaves(SimulatedNetwork::ConnectionId connection, const resp::Reply& reply,
                    const ReplyFacts& facts) override;

  void watch_for_storms();
  bool all_serve();
  bool all_agree();
  void judge_tokens();
  bool all_members(const std::function<bool(SimulatedNode&)>& condition);
  bool offered_all(server::Node& node) const;
  static bool no_tombstones(server::Node& node);
  void judge_orphans();
  void judge_orphan_file(SimulatedNode& machine, const std::string& path,
                         const storage::Identity& identity);
  std::vector<bool> merged_partitions() const;
  void judge_history(Result& result);
  void judge_contents();

  World world_;
  std::unique_ptr<SimulatedBucket> bucket_;  // outlives the nodes
  std::vector<std::unique_ptr<SimulatedNode>> nodes_;
  NodeObserver observer_;
  VersionChecker versions_;
  std::unique_ptr<ArchiveChecker> archive_;
  Nemesis nemesis_;
  ClientRecords records_;
  std::vector<std::unique_ptr<SimulatedClient>> clients_;
  std::vector<std::unique_ptr<SimulatedClient>> probes_;
  std::vector<std::unique_ptr<RequestClient>> request_clients_;
  Deliveries of_independent_writers_;
  std::vector<std::unique_ptr<IndependentWriter>> independent_writers_;
  std::vector<std::unique_ptr<RequestSubscriber>> subscribers_;
  std::vector<std::unique_ptr<ChangeConsumer>> consumers_;
  CachingClient caching_client_{world_, observer_.logs().model()};
  DeliveryClients delivery_clients_{world_};
  UserClients user_clients_{world_, nodes_};
  PlannedChanges planned_changes_{*this};
  // Only for a whole seed: a scenario damages files without telling the machine.
  std::optional<ProgressChecker> progress_;
  std::vector<LeavingReply> leaving_;
  std::set<std::pair<Endpoint, std::string>> judged_files_;
  int64_t second_ = 0;
  uint64_t events_before_second_ = 0;
};

// The whole of one seed.
Result simulate(uint64_t seed, bool print);
// The same for a world that has a witness in any case.
Result simulate_witnesses(uint64_t seed, bool print);

}  // namespace kvorum::simulation
