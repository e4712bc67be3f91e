#include "tests/simulation/regions/region_nemesis.h"

#include <algorithm>
#include <array>
#include <vector>

#include "server/cluster/core/cluster_of.h"

namespace kvorum::simulation {

namespace {

bool site_needs_repair(const Site& site) {
  return std::any_of(site.nodes().begin(), site.nodes().end(),
                     [](const auto& node) { return node->needs_repair; });
}

}  // namespace

RegionNemesis::RegionNemesis(Federation& federation)
    : federation_(federation), world_(federation.world()), random_(world_.random.next()) {
  for (const Fault fault : kRegionFaults) {
    federation_.count(kFaultNames[static_cast<size_t>(fault)], 0);
  }
}

void RegionNemesis::start() {
  active_ = true;
  schedule_next();
}

void RegionNemesis::schedule_next() {
  world_.queue.after(random_.between(1000, 2 * world_.parameters.fault_interval_us), [this] {
    if (!active_) return;
    std::vector<Fault> lots;
    for (const Fault fault : kRegionFaults) {
      lots.insert(lots.end(), world_.parameters.weights[static_cast<size_t>(fault)], fault);
    }
    if (!lots.empty()) strike(random_.pick(lots));
    schedule_next();
  });
}

Site& RegionNemesis::any_site() {
  while (true) {
    Site& site = federation_.site(random_.below(federation_.sites().size()));
    if (site.started()) return site;
  }
}

int64_t RegionNemesis::draw_time_us() {
  return random_.one_in(3) ? random_.between(1000, 200'000) : random_.between(200'000, 3'000'000);
}

// Some faults need a cluster of several nodes.
Site& RegionNemesis::site_for(Fault fault) {
  const std::optional<size_t> wrong = federation_.plan().only_wrong_clock;
  if (fault == Fault::kClockJump && wrong.has_value()) return federation_.site(*wrong);
  const bool of_cluster =
      fault == Fault::kWipe || fault == Fault::kTransfer || fault == Fault::kIsolate;
  Site* site = &any_site();
  for (int attempt = 0; of_cluster && site->nodes().size() == 1 && attempt < 8; ++attempt) {
    site = &any_site();
  }
  return *site;
}

void RegionNemesis::strike(Fault fault) {
  Site& site = site_for(fault);
  SimulatedNode* leader = random_.one_in(3) ? nullptr : site.leader();
  SimulatedNode& node = leader != nullptr ? *leader : site.any_node(random_);
  const std::string_view name = kFaultNames[static_cast<size_t>(fault)];
  world_.print("fault: ", name, ", at node ", node.id());
  world_.trace.add(name);
  bool struck = true;
  if (fault == Fault::kClockJump) {
    jump_clock(site, node);
  } else if (fault <= Fault::kTransfer) {
    struck = strike_process(fault, site, node);
  } else if (fault >= Fault::kSlowDisk && fault <= Fault::kFailedSync) {
    struck = strike_disk(fault, site, node);
  } else {
    struck = strike_network(fault, site, node);
  }
  if (struck) federation_.count(name);
}

bool RegionNemesis::strike_process(Fault fault, Site& site, SimulatedNode& node) {
  const bool loses_power = fault >= Fault::kPowerCut && fault <= Fault::kPowerCutEverywhere;
  if (node.node() == nullptr || (loses_power && site_needs_repair(site))) return false;
  switch (fault) {
    case Fault::kCrash:
      node.crash();
      node.restart_after(draw_time_us());
      return true;
    case Fault::kPowerCut:
    case Fault::kPowerCutEverywhere:
      for (const auto& each : site.nodes()) {
        if (fault == Fault::kPowerCut && each.get() != &node) continue;
        each->power_cut();
        each->restart_after(draw_time_us());
      }
      return true;
    case Fault::kPowerCutInsideWrite:
      node.lose_power_after(random_.below(12));
      return true;
    case Fault::kCleanStop:
      node.stop_cleanly();
      return true;
    case Fault::kPause:
      node.pause(draw_time_us());
      return true;
    case Fault::kTransfer:
      node.post([&node] {
        if (node.leads()) cluster_of(*node.node()).transfer(storage::NodeId{0});
      });
      return node.leads() && site.nodes().size() > 1;
    default:
      return wipe(site, node);
  }
}

bool RegionNemesis::wipe(Site& site, SimulatedNode& node) {
  const auto well = [](const auto& each) {
    if (!each->loaded() || each->needs_repair) return false;
    const replication::Replica& replica = cluster_of(*each->node()).replica();
    return replica.is_voter() && !replica.doubtful() && replica.membership_committed();
  };
  if (site.nodes().size() < 3 || !std::all_of(site.nodes().begin(), site.nodes().end(), well)) {
    return false;
  }
  for (const auto& each : site.nodes()) each->heal_disk();
  node.crash();
  node.wipe();
  node.restart_after(draw_time_us());
  return true;
}

// Two groups of sites that do not reach each other.
void RegionNemesis::split(int64_t until_us) {
  const uint64_t group = 1 + random_.below((uint64_t{1} << federation_.sites().size()) - 2);
  for (const Site& one : federation_.sites()) {
    for (const Site& other : federation_.sites()) {
      if ((group >> one.index() & 1) != (group >> other.index() & 1)) {
        federation_.cut(one, other, until_us);
      }
    }
  }
}

bool RegionNemesis::strike_network(Fault fault, Site& site, SimulatedNode& node) {
  const int64_t until_us = world_.now_us() + draw_time_us();
  const size_t sites = federation_.sites().size();
  const Site& other = federation_.site((site.index() + 1 + random_.below(sites - 1)) % sites);
  switch (fault) {
    case Fault::kPartition:
      split(until_us);
      return true;
    case Fault::kBridge:
      federation_.cut(other, site, until_us);
      [[fallthrough]];
    case Fault::kOneWayPartition:
      federation_.cut(site, other, until_us);
      return true;
    case Fault::kIsolate: {
      // From its own cluster: a leader keeps its links to other regions until it notices.
      const bool one_way = random_.one_in(3);
      for (const auto& peer : site.nodes()) {
        federation_.cut(peer->id(), node.id(), until_us);
        if (!one_way) federation_.cut(node.id(), peer->id(), until_us);
      }
      return site.nodes().size() > 1;
    }
    case Fault::kOutage:
      federation_.isolate(site, until_us + random_.between(2'000'000, 6'000'000));
      return true;
    case Fault::kConnectionBreak:
      return world_.network.break_one(random_);
    default:
      world_.network.slow_down(node.id(), random_.between(1000, 400'000));
      world_.queue.at(until_us, [this, id = node.id()] { world_.network.slow_down(id, 0); });
      return true;
  }
}

bool RegionNemesis::strike_disk(Fault fault, Site& site, SimulatedNode& node) {
  const int64_t until_us = world_.now_us() + draw_time_us();
  if (fault == Fault::kSlowDisk) {
    node.slow_disk(random_.between(5, 200), until_us);
  } else if (fault == Fault::kStuckDisk) {
    node.stick_disk(until_us);
  } else if (fault == Fault::kDiskFull) {
    node.fill_disk(random_.below(16 << 10));
    world_.queue.at(until_us, [&node] { node.free_disk(); });
  } else {
    if (node.node() == nullptr || site_needs_repair(site)) return false;
    node.fail_next_sync();
  }
  return true;
}

// Each step is within what clocks may differ by.
void RegionNemesis::creep(Site& site, int64_t ahead_us) {
  if (!active_ || ahead_us > 30'000'000) return;
  site.set_clocks(ahead_us);
  ahead_us += random_.between(500'000, 1'900'000);
  world_.queue.after(random_.between(20'000, 200'000),
                     [this, &site, ahead_us] { creep(site, ahead_us); });
}

void RegionNemesis::jump_clock(Site& site, SimulatedNode& node) {
  constexpr std::array<int64_t, 5> kFarthestUs = {0, 2'000'000, 60'000'000, 5 * 3'600'000'000,
                                                  3'600'000'000 * 24 * 365};
  if (random_.one_in(5)) return creep(site, 0);
  const int64_t farthest_us = random_.pick(kFarthestUs);
  const int64_t ahead_us = random_.between(-farthest_us, farthest_us);
  world_.print("clocks of region ", site.name(), " are ahead by ", ahead_us, " us");
  if (random_.one_in(4)) return node.clock().set_wall_offset(world_.now_us(), ahead_us);
  site.set_clocks(ahead_us);
  if (!site.started() || !random_.one_in(3)) return;
  // A machine that boots with a wrong clock mostly has no network yet either.
  if (!random_.one_in(4)) federation_.isolate(site, world_.now_us() + 2 * draw_time_us());
  for (const auto& each : site.nodes()) {
    if (each->node() == nullptr) continue;
    each->crash();
    each->restart_after(random_.between(1000, 200'000));
  }
}

void RegionNemesis::heal() {
  world_.print("everything is healed");
  active_ = false;
  federation_.end_cuts(Federation::kForEver - 1);
  for (Site& site : federation_.sites()) {
    if (!federation_.plan().clocks_are_right()) site.set_clocks(0);
    for (const auto& node : site.nodes()) {
      world_.network.slow_down(node->id(), 0);
      node->heal_disk();
      node->pause(0);
      if (site.started()) node->restart_after(10'000);
    }
  }
}

}  // namespace kvorum::simulation
