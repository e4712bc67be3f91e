// Checks that a majority which has its data serves: no node doubts itself without one of the causes
// in docs/concepts/consistency.md, writes succeed while the other nodes stay down, and terms stop
// growing.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "tests/simulation/simulated_node.h"

namespace kvorum::simulation {

class Simulation;

class ProgressChecker {
 public:
  explicit ProgressChecker(Simulation& simulation) : simulation_(simulation) {}

  // Call it after each turn of a node.
  void judge_doubt(SimulatedNode& machine);
  // Ends the faults, keeps a minority down, and judges the rest. Starts all nodes at the end.
  void run();

 private:
  void keep_minority_down(Random& random);
  bool wait_for_majority();
  bool has_majority() const;
  bool demand_writes(std::string_view when);
  bool kill_leader_inside_write();
  bool demand_links();
  void demand_lasting_terms(Random& random);
  int64_t timeout_us() const;
  uint64_t newest_term() const;

  Simulation& simulation_;
  std::vector<SimulatedNode*> up_;
  // Where the log ended when the node was first seen without doubt, after it had a cause.
  std::map<Endpoint, storage::Lsn> whole_at_;
};

}  // namespace kvorum::simulation
