// Injects faults by the seed's weights, ends those that have a length, and heals everything at
// last. Never does what no cluster could survive: one disk at a time is wiped or damaged, and only
// while all others are well.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "tests/simulation/member_changer.h"
#include "tests/simulation/simulated_node.h"
#include "tests/simulation/upgrader.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation {

class Nemesis {
 public:
  struct Events {
    std::function<void(SimulatedNode&)> disk_damaged;
    std::function<void(int64_t delay_us)> strikes_after;
    std::function<void(SimulatedNode&)> back_up;
  };
  Nemesis(World& world, std::vector<std::unique_ptr<SimulatedNode>>& nodes, Events events);

  // Strikes from now on, until heal().
  void start();
  void strike(Fault fault);
  // Called when a node has become leader, before anything that it has sent as a leader has arrived.
  void elected(const SimulatedNode& leader);
  // Heals network, disks and clocks, starts all nodes, and injects no more faults.
  void heal();
  // Asks for heartbeats that are rarer than the election timeout of any world.
  void lengthen_timing() { changer_.lengthen_timing(); }
  // No change of members that it has asked for is in progress.
  bool changes_no_members() const { return changer_.idle(); }

 private:
  SimulatedNode& any_node();
  SimulatedNode* leader();
  SimulatedNode& leader_or_any();
  void schedule_next();
  bool draw(Fault& fault);
  int64_t down_time_us();
  int64_t fault_time_us();
  bool disks_are_well() const;
  bool repairs_are_due() const;
  void spare_the_other_disks();

  bool strike_process(Fault fault);
  bool strike_network(Fault fault);
  bool strike_disk(Fault fault);
  bool strike_clock(Fault fault);
  bool log_tells_time() const;
  void mend_clock(SimulatedNode& node);
  void partition(Fault fault);
  void cut_off(Endpoint one, Endpoint other);
  void isolate(Endpoint alone);
  // Heals the partition unless a newer one has replaced it.
  void heal_partition_after(int64_t delay_us);
  bool suspend();
  void turn_witness();
  bool take_majority_away();
  bool wipe();
  bool flip_bits();
  bool begin_faults_in_a_row();
  void end_faults_in_a_row(SimulatedNode& victim, const std::vector<SimulatedNode*>& voters);
  bool relax_fsync();
  void wait_until_synced(SimulatedNode& node);
  bool back_up();

  bool may_lose_data(const SimulatedNode& node) const;

  World& world_;
  std::vector<std::unique_ptr<SimulatedNode>>& nodes_;
  MemberChanger changer_;
  Upgrader upgrader_;
  const Events events_;
  Random random_;
  bool active_ = false;
  bool in_a_row_ = false;       // no other fault strikes meanwhile
  bool fsync_relaxed_ = false;  // a node may have acknowledged what it has not synced
  uint64_t partitions_ = 0;     // so that the end of one does not heal the next
  std::vector<SimulatedNode*> wrong_clocks_;
  int64_t mended_us_ = 0;  // when a clock was last corrected
};

}  // namespace kvorum::simulation
