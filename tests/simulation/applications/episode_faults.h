// The faults of one episode: what each does to the cluster, and which promises it suspends. Each
// fault ends by itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string_view>
#include <vector>

#include "tests/simulation/applications/application.h"
#include "tests/simulation/applications/redis_model.h"
#include "tests/simulation/simulation.h"
#include "tests/support/random.h"

namespace kvorum::simulation::applications {

inline constexpr std::string_view kHandOver = "hand-over", kLinkReset = "link-reset",
                                  kKilledLeader = "killed-leader", kRestart = "restart",
                                  kKilledNode = "killed-node", kWipe = "wipe", kCutOff = "cut-off",
                                  kSnapshot = "snapshot";
inline constexpr std::string_view kEpisodeFaults[] = {
    kHandOver, kLinkReset, kKilledLeader, kRestart, kKilledNode, kWipe, kCutOff, kSnapshot};

// What is not promised in an episode with these faults (docs/internals/testing.md).
Rules rules_suspended_by(const std::vector<std::string_view>& faults, bool has_new_term);

// REQUIRES: it lives until it is over, or the world runs no more.
class EpisodeFaults {
 public:
  // Tells `application` what happens to the nodes.
  EpisodeFaults(Simulation& simulation, Application& application, Random& random)
      : simulation_(simulation),
        world_(simulation.world()),
        application_(application),
        random_(random) {}
  EpisodeFaults(const EpisodeFaults&) = delete;
  EpisodeFaults& operator=(const EpisodeFaults&) = delete;
  ~EpisodeFaults();

  // `target` is the node that it strikes, unless the fault chooses its own.
  void strike_after(int64_t delay_us, std::string_view fault, Endpoint target);
  // All nodes have been started, and no link is blocked. Nodes may still have to catch up.
  bool over() const { return pending_ == 0; }

 private:
  static constexpr Endpoint kAllNodes = 0;

  Endpoint node_count() const { return static_cast<Endpoint>(world_.parameters.nodes); }
  Endpoint node_other_than(Endpoint node);
  void after(int64_t delay_us, std::function<void()> action);
  void strike(std::string_view fault, Endpoint target);
  void watch_absences();

  void hand_over(Endpoint leader);
  void end_node(std::string_view fault, SimulatedNode& node);
  void start_when_ended(SimulatedNode& node);
  void cut_off(Endpoint node, int64_t for_us);
  void for_each_link(Endpoint node, const std::function<void(Endpoint, Endpoint)>& action) const;
  void block_links();
  void outrun(Endpoint node);
  void send_as_operator(Endpoint node, const std::vector<Words>& commands);

  Simulation& simulation_;
  World& world_;
  Application& application_;
  Random& random_;
  size_t pending_ = 0;  // actions that are scheduled
  bool watching_ = false;
  std::multiset<Endpoint> cut_off_;
  std::set<Endpoint> absent_;  // when the nodes were last looked at
  std::vector<SimulatedNetwork::ConnectionId> operator_connections_;
};

}  // namespace kvorum::simulation::applications
