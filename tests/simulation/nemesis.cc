#include "tests/simulation/nemesis.h"

#include <algorithm>
#include <array>
#include <utility>

#include "server/cluster/core/cluster_of.h"
#include "storage/log/wal.h"
#include "tests/simulation/data_loss.h"
#include "tests/simulation/simulated_bucket.h"

namespace kvorum::simulation {

Nemesis::Nemesis(World& world, std::vector<std::unique_ptr<SimulatedNode>>& nodes, Events events)
    : world_(world),
      nodes_(nodes),
      changer_(world, nodes),
      upgrader_(world, nodes, changer_),
      events_(std::move(events)),
      random_(world.parameters.seed ^ 0x6e656d65736973u) {}

void Nemesis::start() {
  active_ = true;
  upgrader_.start();
  if (world_.bucket != nullptr) world_.bucket->start_faults();
  schedule_next();
}

void Nemesis::schedule_next() {
  if (world_.parameters.fault_interval_us == 0) return;
  const int64_t delay_us = random_.between(1000, 2 * world_.parameters.fault_interval_us);
  events_.strikes_after(delay_us);
  world_.queue.after(delay_us, [this] {
    if (!active_) return;
    Fault fault;
    if (!in_a_row_ && draw(fault)) strike(fault);
    if (world_.parameters.has_indexes()) changer_.change_index();
    schedule_next();
  });
}

bool Nemesis::draw(Fault& fault) {
  uint64_t sum = 0;
  for (const uint32_t weight : world_.parameters.weights) sum += weight;
  if (sum == 0) return false;
  uint64_t at = random_.below(sum);
  for (size_t i = 0; i < kDrawnFaultCount; ++i) {
    if (at < world_.parameters.weights[i]) {
      fault = static_cast<Fault>(i);
      return true;
    }
    at -= world_.parameters.weights[i];
  }
  return false;
}

SimulatedNode& Nemesis::any_node() { return *nodes_[random_.below(nodes_.size())]; }

SimulatedNode* Nemesis::leader() {
  for (const auto& node : nodes_) {
    if (node->leads()) return node.get();
  }
  return nullptr;
}

SimulatedNode& Nemesis::leader_or_any() {
  SimulatedNode* node = random_.one_in(2) ? leader() : nullptr;
  return node != nullptr ? *node : any_node();
}

int64_t Nemesis::down_time_us() {
  return random_.one_in(3) ? random_.between(1000, 100'000) : random_.between(100'000, 3'000'000);
}

int64_t Nemesis::fault_time_us() {
  return random_.one_in(3) ? random_.between(5'000, 300'000) : random_.between(300'000, 3'000'000);
}

bool Nemesis::disks_are_well() const {
  return !fsync_relaxed_ && std::all_of(nodes_.begin(), nodes_.end(), [this](const auto& node) {
    if (!world_.members.all.contains(node->id())) return true;
    return node->loaded() && !node->needs_repair &&
           (cluster_of(*node->node()).voters() == 1 ||
            !cluster_of(*node->node()).replica().doubtful());
  });
}

bool Nemesis::repairs_are_due() const {
  return fsync_relaxed_ || std::any_of(nodes_.begin(), nodes_.end(),
                                       [](const auto& node) { return node->needs_repair; });
}

// One disk is about to lose data that the others must have: until they have replaced it, their
// disks have no faults.
void Nemesis::spare_the_other_disks() {
  for (const auto& node : nodes_) node->heal_disk();
}

void Nemesis::strike(Fault fault) {
  world_.print("fault: ", kFaultNames[static_cast<size_t>(fault)]);
  world_.trace.add(static_cast<uint64_t>(fault));
  bool struck = true;
  if (fault <= Fault::kTransfer) {
    struck = strike_process(fault);
  } else if (fault <= Fault::kMessageReorder) {
    struck = strike_network(fault);
  } else if (fault <= Fault::kBitFlip) {
    struck = strike_disk(fault);
  } else if (fault <= Fault::kClockDrift) {
    struck = strike_clock(fault);
  } else if (fault == Fault::kOptionChange) {
    struck = !repairs_are_due() && changer_.change_option();
  } else if (fault == Fault::kSuspend) {
    struck = suspend();
  } else if (fault == Fault::kOutage) {
    struck = take_majority_away();
  } else if (fault == Fault::kFaultsInARow) {
    struck = begin_faults_in_a_row();
  } else if (fault == Fault::kBackup) {
    struck = back_up();
  } else if (fault == Fault::kFsyncPolicy) {
    struck = relax_fsync();
  } else if (fault == Fault::kKillInsideWrite) {
    leader_or_any().die_inside_write();
  } else if (fault == Fault::kWitnessTurned) {
    turn_witness();
  } else if (fault == Fault::kPriority) {
    constexpr std::array<int64_t, 4> kPriorities = {0, 1, 10, 100};
    any_node().set_priority(random_.pick(kPriorities));
  } else {
    struck = !repairs_are_due() && changer_.begin();
  }
  // These count later, when they have an effect.
  const bool later = fault == Fault::kPowerCutInsideWrite || fault == Fault::kFailedSync ||
                     fault == Fault::kKillInsideWrite ||
                     (fault >= Fault::kMessageDrop && fault <= Fault::kMessageReorder);
  if (struck && !later) world_.faults.count(fault);
}

bool Nemesis::strike_process(Fault fault) {
  const bool loses_power = fault == Fault::kPowerCut || fault == Fault::kPowerCutEverywhere ||
                           fault == Fault::kPowerCutInsideWrite;
  if (loses_power && repairs_are_due()) return false;
  SimulatedNode& node = leader_or_any();
  switch (fault) {
    case Fault::kCrash:
      if (node.node() == nullptr) return false;
      node.crash();
      node.restart_after(down_time_us());
      return true;
    case Fault::kPowerCut:
      node.power_cut();
      node.restart_after(down_time_us());
      return true;
    case Fault::kPowerCutEverywhere:
      for (const auto& each : nodes_) {
        each->power_cut();
        each->restart_after(down_time_us());
      }
      return true;
    case Fault::kPowerCutInsideWrite:
      node.lose_power_after(random_.below(12));
      return true;
    case Fault::kCleanStop:
      if (!node.loaded()) return false;
      node.stop_cleanly();
      return true;
    case Fault::kPause:
      if (node.node() == nullptr) return false;
      node.pause(fault_time_us());
      return true;
    case Fault::kLongCommand:
      if (node.node() == nullptr) return false;
      node.work(fault_time_us());
      return true;
    case Fault::kTransfer: {
      SimulatedNode* from = leader();
      if (from == nullptr) return false;
      const auto to = static_cast<uint16_t>(random_.below(nodes_.size() + 1));
      from->post([from, to] {
        if (from->leads() && to != from->id()) {
          cluster_of(*from->node()).transfer(storage::NodeId{to});
        }
      });
      return true;
    }
    default:
      return wipe();
  }
}

void Nemesis::turn_witness() {
  const std::set<Endpoint>& ids = world_.parameters.witnesses;
  SimulatedNode& node = *nodes_[random_.pick(std::vector(ids.begin(), ids.end())) - 1];
  node.turn_role();
  if (random_.one_in(2)) return node.stop_cleanly();
  node.crash();
  node.restart_after(down_time_us());
}

// The others close its connections meanwhile, or it is cut off when it goes on: then it does not
// learn what has happened.
bool Nemesis::suspend() {
  SimulatedNode& node = leader_or_any();
  if (node.node() == nullptr || node.paused()) return false;
  const int64_t for_us = fault_time_us();
  node.suspend(for_us);
  if (random_.one_in(3)) return true;
  world_.network.partition_anew([&] { isolate(node.id()); });
  heal_partition_after(for_us + random_.between(1000, 500'000));
  return true;
}

// A majority is away for longer than any election takes.
bool Nemesis::take_majority_away() {
  const int64_t for_us = random_.between(2'000'000, 8'000'000);
  std::vector<SimulatedNode*> members;
  for (const auto& node : nodes_) {
    if (world_.members.all.contains(node->id())) members.push_back(node.get());
  }
  const bool crash = random_.one_in(2);
  for (size_t away = 0; away <= members.size() / 2; ++away) {
    std::swap(members[away], members[away + random_.below(members.size() - away)]);
    SimulatedNode& node = *members[away];
    if (crash) {
      node.crash();
      node.restart_after(for_us + random_.between(0, 300'000));
    } else {
      node.pause(for_us);
    }
  }
  return true;
}

// --- The network.

void Nemesis::isolate(Endpoint alone) {
  for (const auto& node : nodes_) {
    if (node->id() != alone) cut_off(alone, node->id());
  }
}

void Nemesis::heal_partition_after(int64_t delay_us) {
  world_.queue.after(delay_us, [this, number = ++partitions_] {
    if (number == partitions_) world_.network.heal_partitions();
  });
}

void Nemesis::cut_off(Endpoint one, Endpoint other) {
  world_.network.block(one, other);
  world_.network.block(other, one);
}

void Nemesis::partition(Fault fault) {
  const size_t count = nodes_.size();
  if (fault == Fault::kIsolate) {
    isolate(leader_or_any().id());
    return;
  }
  std::vector<Endpoint> order;
  for (const auto& node : nodes_) order.push_back(node->id());
  for (size_t i = count; i > 1; --i) std::swap(order[i - 1], order[random_.below(i)]);
  if (fault == Fault::kOneWayPartition) {
    const bool inwards = random_.one_in(2);
    const size_t others = 1 + random_.below(count - 1);
    for (size_t i = 1; i <= others; ++i) {
      world_.network.block(inwards ? order[i] : order[0], inwards ? order[0] : order[i]);
    }
    return;
  }
  // Two sides that do not reach each other; with a bridge the first node reaches both.
  const size_t first = fault == Fault::kBridge ? 1 : 0;
  const size_t middle = first + 1 + random_.below(count - first - 1);
  for (size_t i = first; i < middle; ++i) {
    for (size_t j = middle; j < count; ++j) cut_off(order[i], order[j]);
  }
}

bool Nemesis::strike_network(Fault fault) {
  switch (fault) {
    case Fault::kPartition:
    case Fault::kOneWayPartition:
    case Fault::kBridge:
    case Fault::kIsolate: {
      if (nodes_.size() < 3 && (fault == Fault::kBridge || nodes_.size() < 2)) return false;
      world_.network.heal_partitions();
      partition(fault);
      heal_partition_after(fault_time_us());
      return true;
    }
    case Fault::kConnectionBreak:
      return world_.network.break_one(random_);
    case Fault::kDelay:
    case Fault::kSlowFollower: {
      const bool all = fault == Fault::kDelay;
      const Endpoint slow = any_node().id();
      const int64_t extra_us = random_.between(1000, all ? 150'000 : 800'000);
      for (const auto& node : nodes_) {
        if (all || node->id() == slow) world_.network.slow_down(node->id(), extra_us);
      }
      world_.queue.after(fault_time_us(), [this, all, slow] {
        for (const auto& node : nodes_) {
          if (all || node->id() == slow) world_.network.slow_down(node->id(), 0);
        }
      });
      return true;
    }
    default:
      return true;  // the network draws these itself, for each message
  }
}

// Cuts most new leaders off with one other node, so that records of several terms are on few nodes
// each. Only then can a record come back that another one has replaced.
void Nemesis::elected(const SimulatedNode& leader) {
  if (!active_ || !world_.parameters.lonely_leaders || random_.one_in(3)) return;
  const Endpoint with = any_node().id();
  world_.network.partition_anew([&] {
    for (const auto& node : nodes_) {
      if (node->id() == leader.id() || node->id() == with) continue;
      cut_off(leader.id(), node->id());
      cut_off(with, node->id());
    }
  });
  heal_partition_after(fault_time_us());
}

// --- Disks and clocks.

bool Nemesis::strike_disk(Fault fault) {
  SimulatedNode& node = leader_or_any();
  const int64_t until_us = world_.now_us() + fault_time_us();
  switch (fault) {
    case Fault::kSlowDisk:
      node.slow_disk(random_.between(5, 200), until_us);
      return true;
    case Fault::kStuckDisk:
      node.stick_disk(until_us);
      return true;
    case Fault::kDiskFull:
      node.fill_disk(random_.below(16 << 10));
      world_.queue.at(until_us, [&node] { node.free_disk(); });
      return true;
    case Fault::kFailedSync:
      if (node.node() != nullptr && !repairs_are_due()) node.fail_next_sync();
      return true;
    default:
      return flip_bits();
  }
}

// The others have all data, and keep it: no change of members is in progress.
bool Nemesis::may_lose_data(const SimulatedNode& node) const {
  const Members& members = world_.members;
  if (!members.committed || members.voters.size() < 2 || !members.voters.contains(node.id()) ||
      !disks_are_well() || !changer_.idle()) {
    return false;
  }
  // With two voters, the other one gets this node's vote only by showing a committed membership.
  return members.voters.size() > 2 || std::ranges::all_of(members.voters, [&](Endpoint id) {
           const auto& replica = cluster_of(*nodes_[id - 1]->node()).replica();
           return id == node.id() ||
                  (replica.membership_lsn() == members.lsn && replica.membership_committed());
         });
}

bool Nemesis::wipe() {
  SimulatedNode& node = leader_or_any();
  // The node counts no more: the others have to be a majority without it.
  if (!may_lose_data(node) || world_.members.voters.size() < 3) return false;
  spare_the_other_disks();
  node.crash();
  node.wipe();
  node.restart_after(down_time_us());
  return true;
}

bool Nemesis::flip_bits() {
  SimulatedNode& node = leader_or_any();
  if (!may_lose_data(node)) return false;
  spare_the_other_disks();
  node.crash();
  node.restart_after(down_time_us());
  const auto names = node.disk().list("data");
  if (!names.ok()) return false;
  std::vector<std::string> segments;
  for (const std::string& name : *names) {
    if (name.starts_with("segment-")) segments.push_back("data/" + name);
  }
  if (segments.empty()) return false;
  const std::string& path = segments[random_.below(segments.size())];
  const size_t size = node.disk().contents(path).size();
  if (size == 0) return false;
  const uint64_t offset = random_.below(size);
  const uint64_t flips = 1 + random_.below(3);
  for (uint64_t i = 0; i < flips; ++i) {
    node.disk().flip_bit(path, std::min<uint64_t>(offset + random_.below(64), size - 1),
                         static_cast<int>(random_.below(8)));
  }
  world_.print("node ", node.id(), ": ", flips, " bits of ", path, " flip near ", offset);
  node.needs_repair = true;
  events_.disk_damaged(node);
  return true;
}

// A minority goes down, so each write needs all other voters. One of those then loses its records,
// the rest crash, and all return in any order.
bool Nemesis::begin_faults_in_a_row() {
  SimulatedNode& victim = any_node();
  if (!may_lose_data(victim) || world_.members.voters.size() < 3) return false;
  spare_the_other_disks();
  std::vector<SimulatedNode*> voters;
  size_t to_crash = (world_.members.voters.size() - 1) / 2;
  for (const auto& node : nodes_) {
    if (!world_.members.voters.contains(node->id())) continue;
    voters.push_back(node.get());
    if (node.get() == &victim || node->leads() || to_crash == 0) continue;
    node->crash();
    --to_crash;
  }
  const uint64_t kind = random_.below(DataLoss::kKinds);
  const auto loss = std::make_shared<DataLoss>(victim, static_cast<DataLoss::Kind>(kind),
                                               random_.one_in(2) ? "everysec" : "never");
  in_a_row_ = true;
  world_.queue.after(random_.between(50'000, 1'500'000),
                     [=, this, &victim, process = victim.generation()] {
                       if (!active_) return;
                       // A copy from before a later start is refused, which takes an operator.
                       if (victim.generation() == process) {
                         const size_t fault = static_cast<size_t>(Fault::kFirstLoss) + kind;
                         world_.print("node ", victim.id(), " loses records: ", kFaultNames[fault]);
                         world_.faults.count(static_cast<Fault>(fault));
                         loss->strike();
                         events_.disk_damaged(victim);
                       }
                       end_faults_in_a_row(victim, voters);
                     });
  return true;
}

void Nemesis::end_faults_in_a_row(SimulatedNode& victim,
                                  const std::vector<SimulatedNode*>& voters) {
  // It may hear the leader for a moment, and begin to catch up.
  if (random_.one_in(2)) victim.restart_after(1000);
  world_.queue.after(random_.between(0, 100'000), [this, &victim, voters] {
    in_a_row_ = false;
    if (!active_) return;
    for (SimulatedNode* node : voters) {
      if (node != &victim) node->crash();
      node->restart_after(down_time_us());
    }
  });
}

// Other faults go on meanwhile, except those that take unsynced records.
bool Nemesis::relax_fsync() {
  SimulatedNode& node = leader_or_any();
  if (!may_lose_data(node)) return false;
  spare_the_other_disks();
  fsync_relaxed_ = true;
  node.set_option("fsync", random_.one_in(2) ? "everysec" : "never");
  world_.queue.after(fault_time_us(), [this, &node] {
    if (node.loaded()) node.set_option("fsync", "always");
    wait_until_synced(node);
  });
  return true;
}

// Back under `always`, also through a restart, a power cut must take nothing that was acknowledged.
void Nemesis::wait_until_synced(SimulatedNode& node) {
  if (!active_) return;
  if (!node.loaded() || node.paused() ||
      node.node()->options().values().fsync != storage::FsyncPolicy::kAlways ||
      node.node()->log().wal().synced() != node.node()->log().wal().written()) {
    world_.queue.after(5000, [this, &node] { wait_until_synced(node); });
    return;
  }
  fsync_relaxed_ = false;
  if (random_.one_in(2)) return;
  node.power_cut();
  node.restart_after(down_time_us());
}

bool Nemesis::back_up() {
  SimulatedNode& node = any_node();
  if (node.loaded()) events_.back_up(node);
  return node.loaded();
}

// Most clocks are right at any time, but the wrong ones are not always those of the same nodes.
bool Nemesis::strike_clock(Fault fault) {
  constexpr int64_t kHourUs = 3'600'000'000;
  constexpr std::array<int64_t, 3> kFarUs = {kHourUs, 24 * kHourUs, 70 * 365 * 24 * kHourUs};
  // The others know a clock only by the last message of its node, so a correction takes a while.
  constexpr int64_t kNoticedUs = 3'000'000;
  if (fault == Fault::kClockJump && !log_tells_time()) return false;
  SimulatedNode& node = leader_or_any();
  if (std::erase(wrong_clocks_, &node) == 0) {
    if (wrong_clocks_.size() >= std::max<size_t>(1, (nodes_.size() - 1) / 2)) {
      mend_clock(*wrong_clocks_.front());
    }
    if (mended_us_ != 0 && world_.now_us() - mended_us_ < kNoticedUs) return false;
  }
  if (fault == Fault::kClockJump && random_.one_in(4)) {
    mend_clock(node);
    node.clock().set_wall_offset(world_.now_us(), random_.between(-200'000, 200'000));
    return true;
  }
  wrong_clocks_.push_back(&node);
  if (fault == Fault::kClockDrift) {
    node.clock().set_drift(world_.now_us(), random_.between(-20'000, 20'000));
    return true;
  }
  const int64_t by_us = random_.pick(kFarUs);
  node.clock().set_wall_offset(world_.now_us(), random_.one_in(2) ? by_us : -by_us);
  if (random_.one_in(2)) return true;  // it stays wrong
  world_.queue.after(random_.between(1000, 1'000'000), [this, &node] { mend_clock(node); });
  return true;
}

// The time of the founding record is not trusted (docs/internals/replication.md, Time of day).
// While the log has no other, a new leader that hears only one other voter may believe the wrong
// clock.
bool Nemesis::log_tells_time() const {
  return std::any_of(nodes_.begin(), nodes_.end(), [](const auto& node) {
    return node->loaded() && node->node()->log().commit().lsn > storage::Lsn{1};
  });
}

void Nemesis::mend_clock(SimulatedNode& node) {
  std::erase(wrong_clocks_, &node);
  mended_us_ = world_.now_us();
  node.clock().set_drift(world_.now_us(), random_.between(-100, 100));
  node.clock().set_wall_offset(world_.now_us(), random_.between(-5000, 5000));
}

void Nemesis::heal() {
  world_.print("everything is healed");
  active_ = false;
  changer_.stop();
  upgrader_.finish();
  if (world_.bucket != nullptr) world_.bucket->heal();
  ++partitions_;
  world_.network.heal_partitions();
  world_.network.set_message_faults(false);
  for (const auto& node : nodes_) {
    world_.network.slow_down(node->id(), 0);
    node->heal_disk();
    node->pause(0);
    mend_clock(*node);
    node->restart_after(10'000);
  }
}

}  // namespace kvorum::simulation
