#include "tests/simulation/regions/region_plan.h"

#include <algorithm>

namespace kvorum::simulation {

namespace {

constexpr std::array<uint64_t, 4> kSmallHistoryBytes = {1 << 10, 1 << 10, 8 << 10, 64 << 10};

void draw_machines(Parameters& p, Random& random) {
  p.nodes = 1;
  p.duration_us = random.between(3000, 8000) * 1000;
  p.write_timeout_ms = random.between(700, 2000);
  p.client_timeout_us = random.between(1000, 4000) * 1000;
  p.segment_bytes = random.pick(std::array<uint64_t, 4>{4 << 10, 16 << 10, 64 << 10, 1 << 20});
  p.snapshot_wal_bytes = random.pick(std::array<uint64_t, 3>{16 << 10, 64 << 10, 1 << 20});
  p.latency_us = random.between(30, 1000);
  p.jitter_us = random.between(10, 2 * p.latency_us);
  p.window_bytes = random.one_in(3) ? 32 << 10 : 512 << 10;
  p.sync_us = random.one_in(4) ? random.between(1000, 20'000) : random.between(50, 1000);
  p.soon_us = random.one_in(2) ? 1000 : 0;
  p.clients = static_cast<int>(random.between(2, 5));
  p.key_groups = static_cast<int>(random.between(1, 3));
  p.think_us = random.between(20'000, 150'000);
  p.value_bytes = random.pick(std::array<size_t, 5>{0, 0, 40, 400, 5000});
  p.fault_interval_us = random.between(200, 1500) * 1000;
  for (const Fault fault : kRegionFaults) {
    p.weight(fault) = random.one_in(2) ? 0 : static_cast<uint32_t>(random.between(1, 10));
  }
  p.weight(Fault::kWipe) *= 3;  // few strikes find a cluster that can bear one
  // Only regions that are apart write concurrently for long.
  if (!random.one_in(4)) p.weight(Fault::kPartition) += 10;
  p.draw_sectors();
}

void draw_sites(RegionPlan& plan, Random& random) {
  const bool leaderless = plan.layout == Layout::kLeaderless;
  const int64_t farthest_us = random.pick(std::array<int64_t, 3>{1000, 20'000, 75'000});
  const bool small_histories = random.one_in(2);
  // A history is cut short only while a region is absent.
  if (small_histories) plan.world.weight(Fault::kOutage) += 20;
  plan.sites.resize(random.pick(std::array<size_t, 7>{2, 2, 3, 3, 3, 4, 5}));
  if (leaderless && random.one_in(2)) plan.sites.resize(kMostSites);
  for (SitePlan& site : plan.sites) {
    site.nodes = !leaderless && random.one_in(3) ? 3 : 1;
    site.distance_us = random.between(0, farthest_us);
    if (small_histories) site.history_bytes = random.pick(kSmallHistoryBytes);
  }
  // The last ones, so that the others are a line without them.
  for (size_t i = plan.sites.size() - 1; i >= (leaderless ? 2u : 1u) && random.one_in(3); --i) {
    plan.sites[i].joins_after_us = random.between(1, plan.world.duration_us);
  }
  if (plan.sites[1].joins_after_us == 0) plan.hub = random.below(2);
}

// Neighbours, and not the hub, so that a path remains between all others.
void draw_victims(RegionPlan& plan, Random& random) {
  if (!random.one_in(3)) return;
  const size_t count = plan.sites.size();
  const size_t remaining = plan.layout == Layout::kLeaderless ? 2 : 1;
  const size_t victims = std::min<size_t>(1 + random.below(2), count - remaining);
  const size_t first = random.below(count);
  for (size_t i = first; i < first + victims; ++i) {
    plan.sites[i % count].victim = plan.topology != Topology::kStar || i % count != plan.hub;
  }
  plan.removal_after_us = random.between(0, plan.world.duration_us);
  plan.victims_are_lost = random.one_in(2);
}

}  // namespace

RegionPlan RegionPlan::draw(uint64_t seed) {
  Random random(Random(seed ^ 0x726567696f6e73u).next());
  RegionPlan plan;
  plan.world.seed = seed;
  draw_machines(plan.world, random);
  plan.layout = random.pick(std::array{Layout::kHomes, Layout::kShared, Layout::kShared,
                                       Layout::kShared, Layout::kLeaderless});
  if (plan.layout != Layout::kLeaderless) {
    plan.topology = random.pick(std::array{Topology::kMesh, Topology::kRing, Topology::kStar});
    if (!random.one_in(3)) plan.hand_over_interval_us = random.between(200, 2000) * 1000;
  }
  plan.both_dial = random.one_in(2);
  draw_sites(plan, random);
  draw_victims(plan, random);
  plan.read_quorum = plan.draw_quorum(random);
  plan.write_quorum = plan.draw_quorum(random);
  plan.region_timeout_ms = random.between(800, 2000);
  plan.recent_bytes = random.pick(std::array<uint64_t, 3>{1 << 10, 32 << 10, 16 << 20});
  if (random.one_in(2)) plan.us_per_look = 5000;
  plan.clash_one_in = random.pick(std::array<uint64_t, 3>{0, 30, 4});
  if (plan.world.window_bytes > 64 << 10 && random.one_in(20)) plan.huge_values = 2;
  if (!plan.clocks_are_right() && !random.one_in(3)) {
    plan.only_wrong_clock = random.below(plan.sites.size());
  }
  return plan;
}

bool RegionPlan::linked(size_t one, size_t other) const {
  if (one == other) return false;
  if (topology == Topology::kStar) return one == hub || other == hub;
  return topology == Topology::kMesh || (one + 1) % sites.size() == other ||
         (other + 1) % sites.size() == one;
}

size_t RegionPlan::victims() const {
  return static_cast<size_t>(
      std::count_if(sites.begin(), sites.end(), [](const SitePlan& site) { return site.victim; }));
}

bool RegionPlan::fixed() const { return victims() == 0 && sites.back().joins_after_us == 0; }

bool RegionPlan::clocks_are_right() const {
  return world.weights[static_cast<size_t>(Fault::kClockJump)] == 0;
}

QuorumChoice RegionPlan::draw_quorum(Random& random) const {
  if (layout != Layout::kLeaderless) return {};
  // While regions come and go, quorums refer to at least those that are always there.
  const auto stays = [](const SitePlan& site) { return site.joins_after_us == 0 && !site.victim; };
  const auto least =
      static_cast<size_t>(std::max<ptrdiff_t>(std::ranges::count_if(sites, stays), 1));
  if (random.one_in(2)) return {"majority", least / 2 + 1};
  if (random.one_in(4)) return {"all", least};
  const size_t regions = 1 + random.below(fixed() ? sites.size() : 2);
  return {std::to_string(regions), regions};
}

}  // namespace kvorum::simulation
