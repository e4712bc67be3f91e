// What one seed of the simulation of regions draws. Every seed leaves some faults, commands and
// changes out. The defaults are a calm world, for scenarios.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tests/simulation/parameters.h"

namespace kvorum::simulation {

inline constexpr size_t kMostSites = 5;

// Databases 0 and 1 get random commands, and so do these. The first two are never shared, except in
// a leaderless world.
inline constexpr std::array<int, 2> kHomeDatabases = {3, 4};
inline constexpr int kLaterSharedDatabase = 5;
// Has the keys whose replies are judged (ledger.h).
inline constexpr int kLedgerDatabase = 2;

inline constexpr std::array kRegionFaults = {Fault::kCrash,
                                             Fault::kPowerCut,
                                             Fault::kPowerCutInsideWrite,
                                             Fault::kCleanStop,
                                             Fault::kWipe,
                                             Fault::kPowerCutEverywhere,
                                             Fault::kPause,
                                             Fault::kTransfer,
                                             Fault::kPartition,
                                             Fault::kBridge,
                                             Fault::kOneWayPartition,
                                             Fault::kIsolate,
                                             Fault::kOutage,
                                             Fault::kConnectionBreak,
                                             Fault::kDelay,
                                             Fault::kSlowDisk,
                                             Fault::kStuckDisk,
                                             Fault::kDiskFull,
                                             Fault::kClockJump,
                                             Fault::kFailedSync};

enum class Topology : uint8_t { kMesh, kRing, kStar };
// Which databases are shared from the start: none, 0 to 2, or all.
enum class Layout : uint8_t { kHomes, kShared, kLeaderless };

// A site is the machines of one region, also before it has joined and after its removal.
struct SitePlan {
  int nodes = 1;
  int64_t distance_us = 5000;  // the delay between two sites is the sum of theirs
  uint64_t history_bytes = 64 << 20;
  int64_t joins_after_us = 0;  // of faults; 0: before them
  bool victim = false;         // it will be removed
};

// A number of regions, as it is configured.
struct QuorumChoice {
  std::string word = "1";
  size_t regions = 1;  // at least
};

struct RegionPlan {
  [[nodiscard]] static RegionPlan draw(uint64_t seed);

  [[nodiscard]] bool linked(size_t one, size_t other) const;
  [[nodiscard]] size_t victims() const;
  // No region joins or is removed while the ledger's clients run.
  [[nodiscard]] bool fixed() const;
  [[nodiscard]] bool clocks_are_right() const;
  [[nodiscard]] QuorumChoice draw_quorum(Random& random) const;

  // Of machines, network, faults and clients. Its `nodes` is 1: each site makes its own cluster.
  Parameters world;
  std::vector<SitePlan> sites;  // the first one creates the federation
  Topology topology = Topology::kMesh;
  size_t hub = 0;         // of a star
  bool both_dial = true;  // else only the later site lists the earlier one
  Layout layout = Layout::kShared;
  QuorumChoice read_quorum, write_quorum;
  int64_t region_timeout_ms = 1000;
  uint64_t recent_bytes = 16 << 20;  // backlog-size
  // By which the loop's stopwatch advances at each look: long work is then cut into more slices.
  int64_t us_per_look = 50;

  int64_t removal_after_us = 0;            // of faults
  bool victims_are_lost = false;           // they are cut off for good before their removal
  int64_t hand_over_interval_us = 0;       // mean time between two REGION HOME or SHARE; 0: none
  uint64_t clash_one_in = 0;               // commands get a key of another type; 0: never
  std::optional<size_t> only_wrong_clock;  // the one site whose clocks jump; nullopt: any does
  int huge_values = 0;                     // so many have more than 1 MiB
};

}  // namespace kvorum::simulation
