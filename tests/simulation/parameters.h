// What one seed draws: the cluster, its sizes and timing, the clients, and which faults strike how
// often (swarm testing: every seed leaves some out).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "storage/disk/cluster_version.h"
#include "tests/simulation/faults.h"
#include "tests/support/random.h"

namespace kvorum::simulation {

struct KindModel;

// How much earlier or later than it should a key may expire: differences between right clocks, and
// the time that messages take.
inline constexpr int64_t kExpiryToleranceUs = 2'000'000;

inline constexpr char kClusterSecret[] = "a secret that all of them share";

struct Parameters {
  uint64_t seed = 1;
  int nodes = 3;   // members at the birth
  int spares = 0;  // machines that may be added later
  // These machines begin as witnesses, and no others ever are. A minority of the founders.
  std::set<uint32_t> witnesses;
  int64_t duration_us = 10'000'000;  // with faults; then the cluster is healed
  int64_t heal_us = 30'000'000;      // how long it may take to recover

  // The cluster.
  std::string write_quorum = "majority";
  std::string divergence = "save";
  int64_t write_timeout_ms = 2000;
  std::string read_consistency = "linearizable";
  bool lease_based_reads = false;
  int64_t heartbeat_ms = 50;
  int64_t election_timeout_ms = 300;
  uint64_t segment_bytes = 64 << 10;
  uint64_t snapshot_wal_bytes = 32 << 10;
  uint64_t max_uncommitted_bytes = 0;  // also the window to a follower; 0: the default
  // Never drawn: the clients of random worlds expect their keys to stay.
  bool memory_limits = false;  // unequal ones, which change with each boot
  uint64_t maxmemory = 0;
  std::string maxmemory_policy = "noeviction";

  // The network, one way.
  int64_t latency_us = 200;
  int64_t jitter_us = 200;
  uint64_t drop_per_million = 0, duplicate_per_million = 0, reorder_per_million = 0;
  size_t window_bytes = 64 << 10;

  int64_t soon_us = 0;  // how long a commit may wait to be told by the next append

  // The disk.
  int64_t sync_us = 200;
  uint64_t sector_bytes = 512;       // physical
  uint64_t disk_bytes = UINT64_MAX;  // that each machine has
  bool changes_owner = false;        // of all files before each start, as Kubernetes does

  // The archive (simulated_bucket.h).
  int64_t archive_interval_s = 0;  // 0: there is no archive
  int64_t archive_keep_for_s = 3600;
  int64_t store_call_us = 10'000;
  uint64_t store_faults_per_million = 0;
  bool store_outages = false;

  // The clients.
  int clients = 4;
  int request_clients = 0;   // request_client.h
  int change_consumers = 0;  // change_consumer.h
  int key_groups = 3;
  int64_t think_us = 20'000;
  size_t value_bytes = 8;  // besides what makes it unique
  int64_t client_timeout_us = 4'000'000;
  bool own_quorums = true;           // CLIENT QUORUM
  bool own_levels = true;            // CLIENT CONSISTENCY, CLIENT TOKEN
  bool caching_client = false;       // caching_client.h
  bool other_databases = false;      // other_databases.h
  bool delivery_clients = false;     // delivery_clients.h
  bool independent_writers = false;  // independent_writer.h
  bool users = false;                // user_clients.h
  // The kinds of keys that they use besides strings. Few, so that their commands meet.
  std::vector<const KindModel*> collections;

  // Before the faults begin (planned_changes.h): kTransfer, kCleanStop, and at last perhaps
  // kMemberChange, which removes a node.
  std::vector<Fault> planned_changes;
  // Mean time between two faults; 0: none. The weight of each kind; 0: it never strikes.
  int64_t fault_interval_us = 500'000;
  std::array<uint32_t, kDrawnFaultCount> weights{};
  bool lonely_leaders = false;  // most new leaders are cut off with one other node
  // The version that the first builds of all nodes know. Older ones are replaced while faults
  // strike.
  uint32_t first_build = storage::newest_version();

  int machines() const { return nodes + spares; }
  bool has_archive() const { return archive_interval_s != 0; }
  bool begins_old() const { return first_build < storage::newest_version(); }
  // JSON documents and Bloom filters in the other databases.
  bool has_module_types() const { return seed % 3 == 0; }
  // An operator creates and drops search indexes of the hashes in database 0.
  bool has_indexes() const { return seed % 3 == 2 && !collections.empty(); }
  // Most voters' clocks are right at any time, so keys have to expire on time. Not if machines may
  // be suspended: one that goes on may show a state as old as its clocks.
  bool judges_expiry() const {
    return nodes > 2 && spares == 0 && weights[static_cast<size_t>(Fault::kSuspend)] == 0;
  }
  uint32_t& weight(Fault fault) { return weights[static_cast<size_t>(fault)]; }

  // A third of the worlds get sectors of 4 KiB. Call it when the sizes of disk and log are drawn.
  void draw_sectors();
  static Parameters draw(uint64_t seed);
};

}  // namespace kvorum::simulation
