#include "tests/simulation/planned_changes.h"

#include <vector>

#include "server/cluster/core/cluster_of.h"
#include "tests/simulation/simulation.h"

namespace kvorum::simulation {

namespace {

constexpr int64_t kPlannedChangeUs = 10'000'000;

storage::NodeId node_id_of(Endpoint id) { return storage::NodeId{static_cast<uint16_t>(id)}; }

}  // namespace

PlannedChanges::PlannedChanges(Simulation& simulation)
    : simulation_(simulation), world_(simulation.world()), changer_(world_, simulation.nodes()) {}

void PlannedChanges::run() {
  DeliveryClients& clients = simulation_.delivery_clients();
  world_.network.set_message_faults(false);
  if (!wait_for("the cluster has not formed", [this] { return whole(); })) return;
  clients.deliveries().calm = true;
  clients.start();
  for (const Fault change : world_.parameters.planned_changes) {
    simulation_.run_for(world_.random.between(20'000, 150'000));
    clients.burst(8);
    simulation_.run_for(world_.random.between(0, 20 * world_.parameters.latency_us));
    if (!wait_for("the cluster is not whole", [this] { return whole(); })) return;
    make(change);
    if (!wait_for("the cluster is not whole again", [this] { return whole(); })) return;
  }
  judge();
  clients.deliveries().calm = false;
  world_.network.set_message_faults(true);
}

// All members run, know the leader and are connected to each other.
bool PlannedChanges::whole() {
  SimulatedNode* leader = simulation_.leader();
  if (leader == nullptr || !cluster_of(*leader->node()).replica().settled()) return false;
  for (const Endpoint id : world_.members.all) {
    if (!simulation_.node(id).loaded()) return false;
    server::Cluster& cluster = cluster_of(*simulation_.node(id).node());
    if (cluster.leader() != node_id_of(leader->id())) return false;
    for (const Endpoint other : world_.members.all) {
      if (other != id && cluster.ready_link(node_id_of(other)) == nullptr) return false;
    }
  }
  return true;
}

bool PlannedChanges::wait_for(std::string_view what, const std::function<bool()>& condition) {
  if (simulation_.run_until(condition, kPlannedChangeUs)) return true;
  world_.fail("without a fault, ", what);
  return false;
}

void PlannedChanges::make(Fault change) {
  const std::vector<Endpoint> members(world_.members.all.begin(), world_.members.all.end());
  SimulatedNode& leader = *simulation_.leader();
  SimulatedNode& node =
      world_.random.one_in(3) ? leader : simulation_.node(world_.random.pick(members));
  world_.print("planned: ", kFaultNames[static_cast<size_t>(change)], ", node ", node.id());
  if (change == Fault::kTransfer) {
    const storage::NodeId to = node_id_of(&node == &leader || node.is_witness() ? 0 : node.id());
    leader.post([&leader, to] { cluster_of(*leader.node()).transfer(to); });
    wait_for("the leader does not hand over", [&] { return !leader.leads(); });
    return;
  }
  Deliveries& deliveries = simulation_.delivery_clients().deliveries();
  const int64_t asked_us = world_.now_us();
  if (change == Fault::kCleanStop) {
    node.stop_cleanly();
    const uint64_t generation = node.generation();
    wait_for("a node does not stop", [&] { return node.generation() != generation; });
    deliveries.history.node_leaves(node.id(), asked_us);
    node.restart_after(world_.random.between(0, 200'000));
    return;
  }
  deliveries.removed = node.id();
  changer_.remove(node.id());
  wait_for("a node is not removed",
           [&] { return changer_.idle() && !world_.members.all.contains(node.id()); });
  deliveries.history.node_leaves(node.id(), asked_us);
}

void PlannedChanges::judge() {
  DeliveryClients& clients = simulation_.delivery_clients();
  simulation_.run_for(world_.parameters.election_timeout_ms * 1000);
  clients.pause(true);
  simulation_.run_until([&] { return clients.unfinished().empty(); }, kPlannedChangeUs);
  std::string error = clients.unfinished();
  if (error.empty()) error = clients.judge(simulation_.logs().model());
  if (!error.empty()) world_.fail("after planned changes only: ", error);
  world_.faults.count(Fault::kPlannedChanges);
  clients.pause(false);
}

}  // namespace kvorum::simulation
