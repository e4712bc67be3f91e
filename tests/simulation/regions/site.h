// The machines of one region, their configuration, and the checkers of what they commit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/regions/commands/figures.h"
#include "tests/simulation/regions/commit_reader.h"
#include "tests/simulation/regions/region_checker.h"
#include "tests/simulation/regions/region_plan.h"
#include "tests/simulation/simulated_node.h"

namespace kvorum::simulation {

// The ids of nodes repeat: node n of site s has the endpoint 10 * (s + 1) + n.
[[nodiscard]] constexpr Endpoint endpoint_of(size_t site, int node) {
  return static_cast<Endpoint>(10 * (site + 1)) + static_cast<Endpoint>(node);
}
[[nodiscard]] constexpr size_t site_of(Endpoint machine) { return machine / 10 - 1; }

class Site {
 public:
  Site(World& world, const RegionPlan& plan, size_t index, RecordBook& book);
  Site(const Site&) = delete;
  Site& operator=(const Site&) = delete;

  [[nodiscard]] size_t index() const { return index_; }
  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] const std::vector<std::unique_ptr<SimulatedNode>>& nodes() const { return nodes_; }
  [[nodiscard]] SimulatedNode& any_node(Random& random) const;
  // Of the highest term; null: no node believes to lead.
  [[nodiscard]] SimulatedNode* leader() const;
  // The leader's.
  [[nodiscard]] std::optional<server::RegionFigures> figures() const;
  [[nodiscard]] RegionChecker& log() { return log_; }
  [[nodiscard]] const RegionChecker& log() const { return log_; }
  [[nodiscard]] storage::Position committed() const { return commits_.last(); }

  // All sites but the first then join by themselves.
  void start();
  [[nodiscard]] bool started() const { return started_; }
  // The CONFIG SET that tells a running node whom a restarted one would dial.
  [[nodiscard]] std::vector<std::string> address_update() const;
  void set_clocks(int64_t ahead_us);
  [[nodiscard]] bool clocks_were_right() const { return !book_.clock_was_wrong; }
  // When the region last started: a node finished loading, and then led before it had followed
  // another leader. A rolling restart is no start.
  [[nodiscard]] int64_t last_start_us() const { return last_start_us_; }
  [[nodiscard]] bool has_restarted() const { return has_restarted_; }
  // Every node has shown the committed contents since the last call of distrust_nodes().
  [[nodiscard]] bool nodes_are_checked() const;
  void distrust_nodes() { checked_us_.clear(); }
  // Its nodes are no longer compared with the log: a scenario has replaced their disks.
  void stop_following() { follows_ = false; }

  // --- What the observer is told.
  void process_ends(SimulatedNode& machine);
  void input_handled(SimulatedNode& machine);
  void turn_ended(SimulatedNode& machine);

  // It is not expected to agree with the others in the end.
  bool leaves = false;
  // It goes on dialling the first site after it has joined.
  bool keeps_primary = false;
  // Sites that are no longer among its sources.
  std::set<size_t> unlisted;
  // What a scenario changes in the configuration of its nodes.
  std::function<void(server::Options&)> adjust;
  // Called after each committed record, when log() has it.
  std::function<void()> after_commit;

 private:
  void configure(int node, server::Options& options) const;
  void add_addresses(size_t site, std::vector<std::string>& addresses) const;
  void check_node(SimulatedNode& machine);
  void note_start(SimulatedNode& machine);
  void check_time(SimulatedNode& machine);

  World& world_;
  const RegionPlan& plan_;
  RecordBook& book_;
  const size_t index_;
  const std::string name_;
  bool started_ = false, has_restarted_ = false, follows_ = true;
  std::vector<std::unique_ptr<SimulatedNode>> nodes_;
  CommitReader commits_;
  RegionChecker log_;
  std::map<Endpoint, int64_t> checked_us_;  // when each process was last compared with the log
  struct Turn {
    int64_t true_us = 0;
    storage::Position led_to;  // the log's end, if the node was the leader
  };
  std::map<Endpoint, Turn> last_turns_;
  struct Start {
    uint64_t process = 0;
    int64_t loaded_us = 0;
    bool has_followed = false;
  };
  std::map<Endpoint, Start> starts_;
  int64_t last_start_us_ = 0;
};

}  // namespace kvorum::simulation
