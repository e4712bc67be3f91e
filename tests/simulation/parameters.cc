#include "tests/simulation/parameters.h"

#include "tests/simulation/collection_commands.h"

namespace kvorum::simulation {

namespace {

void draw_merging(Parameters& p, Random& random) {
  if (p.nodes > 1 && random.one_in(3)) {
    p.write_quorum = "1";
    p.divergence = "merge";
    // Isolated leaders, which still answer, and clients that ask them.
    p.weight(Fault::kIsolate) += 20;
    p.clients = 6;
    p.think_us = 5'000;
  }
}

void draw_small_disk(Parameters& p, Random& random) {
  // A few times what the clients have in their keys.
  const int64_t kib = p.other_databases ? 6000 : 600;
  if (random.one_in(3)) p.disk_bytes = static_cast<uint64_t>(random.between(kib, 4 * kib)) << 10;
}

void draw_outages(Parameters& p, Random& random) {
  if (random.one_in(4)) p.weight(Fault::kOutage) = static_cast<uint32_t>(random.between(1, 10));
  if (random.one_in(4)) p.weight(Fault::kSuspend) = static_cast<uint32_t>(random.between(1, 20));
  // The lease is not meant for machines that may be suspended (docs/concepts/consistency.md).
  p.lease_based_reads = p.weight(Fault::kSuspend) == 0 && !random.one_in(4) && p.seed % 2 == 1;
  p.weight(Fault::kClockJump) *= 3;  // costs nobody anything, or should
  if (random.one_in(4)) p.first_build = storage::kOldestRunningVersion;
}

// With a generator of its own: that of the other parameters gives neighbouring seeds the same
// numbers, one place apart, and they would often use the same kinds.
void draw_collections(Parameters& p) {
  Random random(p.seed ^ 0x7479706573u);
  if (random.one_in(2)) return;
  // These have the most to do with failover and with time: each world has one of them.
  constexpr std::array kHardest = {&kQueueModel, &kStreamModel, &kExpiringHashModel};
  p.collections = {random.pick(kHardest), random.pick(kCollectionKinds),
                   random.pick(kCollectionKinds)};
  if (p.disk_bytes != UINT64_MAX) p.disk_bytes += 4 << 20;
}

void draw_request_clients(Parameters& p) {
  Random random(p.seed ^ 0x6f6e6365u);
  // Where most clocks may jump, request ids may expire early.
  const bool ids_last = p.judges_expiry() || p.weight(Fault::kClockJump) == 0;
  if (ids_last && random.one_in(2)) p.request_clients = 2;
}

void draw_deliveries(Parameters& p) {
  Random random(p.seed ^ 0x64656c69766572u);
  // In other worlds even a planned change may cause errors, or an election that nobody has planned.
  const bool may_be_calm = p.nodes > 1 && p.write_quorum == "majority" && !p.begins_old() &&
                           p.disk_bytes == UINT64_MAX && p.latency_us < 1000 && p.sync_us <= 1000;
  p.delivery_clients = may_be_calm || (p.disk_bytes == UINT64_MAX && random.one_in(6));
  if (!may_be_calm) return;
  for (int64_t changes = random.between(1, 4); changes > 0; --changes) {
    p.planned_changes.push_back(random.one_in(2) ? Fault::kCleanStop : Fault::kTransfer);
  }
  if (p.spares > 0 && random.one_in(2)) p.planned_changes.push_back(Fault::kMemberChange);
}

void draw_users(Parameters& p) {
  Random random(p.seed ^ 0x7573657273u);
  p.users = p.nodes > 1 && !p.begins_old() && random.one_in(3);
}

void draw_option_changes(Parameters& p) {
  if (p.nodes > 1 && Random(p.seed ^ 0x6f7074696f6eu).one_in(3))
    p.weight(Fault::kOptionChange) = 60;
}

void draw_change_consumers(Parameters& p) {
  Random random(p.seed ^ 0x6368616e676573u);
  // The checkers do not know the log of a standalone node.
  if (p.nodes > 1 && random.one_in(3)) p.change_consumers = static_cast<int>(random.between(1, 2));
}

// Where syncs are slow. Their log needs room, and a merge would overwrite their counts.
void draw_independent_writers(Parameters& p) {
  p.independent_writers = p.sync_us > 3000 && p.disk_bytes == UINT64_MAX && p.write_quorum != "1" &&
                          p.weight(Fault::kOptionChange) == 0;
}

void draw_further_clients(Parameters& p, Random& random) {
  p.caching_client = p.nodes > 1 && random.one_in(2);
  draw_collections(p);
  draw_request_clients(p);
  draw_deliveries(p);
  draw_users(p);
  draw_option_changes(p);
  draw_change_consumers(p);
  draw_independent_writers(p);
  p.memory_limits = !p.begins_old() && Random(p.seed ^ 0x6d656d6f7279u).one_in(8);
}

void draw_losses_and_backups(Parameters& p) {
  Random random(p.seed ^ 0x6c6f73736573u);
  // Copies and backups need room, and older builds notice fewer losses.
  if (p.nodes == 1 || p.disk_bytes != UINT64_MAX || p.begins_old()) return;
  if (!random.one_in(4)) p.weight(Fault::kFaultsInARow) = 40;  // few strikes find all nodes well
  if (random.one_in(2)) p.weight(Fault::kBackup) = 20;
  if (random.one_in(2)) p.weight(Fault::kFsyncPolicy) = 20;
}

void draw_witnesses(Parameters& p) {
  Random random(p.seed ^ 0x7769746e657373u);
  if (p.nodes == 1 || p.divergence == "merge" || p.begins_old() || !random.one_in(3)) return;
  for (int64_t left = random.between(1, p.nodes / 2); left > 0; --left)
    p.witnesses.insert(static_cast<uint32_t>(random.between(1, p.nodes)));
  if (random.one_in(2)) p.weight(Fault::kWitnessTurned) = 10;
}

void draw_everyday_events(Parameters& p) {
  Random random(p.seed ^ 0x6576657279646179u);
  p.changes_owner = random.one_in(2);
  if (random.one_in(2)) p.weight(Fault::kKillInsideWrite) = 8;
  if (p.nodes > 1 && random.one_in(3)) p.weight(Fault::kPriority) = 15;
  draw_witnesses(p);
}

void draw_archive(Parameters& p) {
  Random random(p.seed ^ 0x61726368697665u);
  // Not more: nodes with an archive keep more log, so they send fewer snapshots.
  if (!random.one_in(5)) return;
  p.archive_interval_s = random.one_in(4) ? random.between(2, 5) : 1;
  if (!random.one_in(4)) p.archive_keep_for_s = random.between(1, 8);
  p.store_call_us =
      random.one_in(3) ? random.between(100'000, 800'000) : random.between(500, 50'000);
  // Only a sound store gives no excuse for a gap.
  if (random.one_in(3)) return;
  p.store_faults_per_million = static_cast<uint64_t>(random.between(20'000, 400'000));
  p.store_outages = random.one_in(2);
}

// So long that replies and batches share their buffers. They need room, and a fast network.
void draw_long_values(Parameters& p) {
  Random random(p.seed ^ 0x6c6f6e67u);
  if (p.disk_bytes == Parameters().disk_bytes && p.window_bytes > (100 << 10) &&
      random.one_in(10)) {
    p.value_bytes = 50'000;
  }
}

}  // namespace

void Parameters::draw_sectors() {
  if (!Random(seed ^ 0x736563746f72u).one_in(3)) return;
  sector_bytes = 4096;
  // Each sync takes eight times the log. Segments, snapshots and full disks still come more often.
  segment_bytes *= 4;
  snapshot_wal_bytes *= 4;
  if (disk_bytes != UINT64_MAX) disk_bytes *= 4;
}

Parameters Parameters::draw(uint64_t seed) {
  Random random(seed * 0x9e3779b97f4a7c15u + 1);
  Parameters p;
  p.seed = seed;
  constexpr std::array<int, 12> kNodes = {3, 3, 3, 3, 3, 3, 3, 3, 3, 5, 5, 7};
  p.nodes = random.one_in(40) ? 1 : random.pick(kNodes);
  p.duration_us = random.between(4, 14) * 1'000'000;

  constexpr std::array<const char*, 6> kQuorums = {"majority", "majority", "majority",
                                                   "majority", "all",      "1"};
  p.write_quorum = random.pick(kQuorums);
  p.write_timeout_ms = random.between(500, 3000);
  p.election_timeout_ms = random.one_in(4) ? random.between(150, 1000) : 300;
  p.heartbeat_ms = p.election_timeout_ms / random.between(4, 8);
  constexpr std::array<uint64_t, 5> kSegments = {4 << 10, 8 << 10, 16 << 10, 64 << 10, 1 << 20};
  p.segment_bytes = random.pick(kSegments);
  constexpr std::array<uint64_t, 5> kSnapshots = {8 << 10, 16 << 10, 64 << 10, 256 << 10, 1 << 20};
  p.snapshot_wal_bytes = random.pick(kSnapshots);
  if (seed % 8 == 7) p.max_uncommitted_bytes = 2 << 10;

  p.latency_us = random.one_in(5) ? random.between(1000, 15'000) : random.between(30, 500);
  p.jitter_us = random.between(10, 2 * p.latency_us);
  if (random.one_in(2)) p.drop_per_million = static_cast<uint64_t>(random.between(1000, 50'000));
  if (random.one_in(2)) {
    p.duplicate_per_million = static_cast<uint64_t>(random.between(1000, 100'000));
  }
  if (random.one_in(2))
    p.reorder_per_million = static_cast<uint64_t>(random.between(1000, 100'000));
  constexpr std::array<size_t, 3> kWindows = {2 << 10, 16 << 10, 256 << 10};
  p.window_bytes = random.pick(kWindows);
  // With a window this small and such a latency the connection would be slower than a modem.
  if (p.latency_us >= 1000) p.window_bytes = kWindows.back();
  p.sync_us = random.one_in(4) ? random.between(1000, 20'000) : random.between(50, 1000);

  p.clients = static_cast<int>(random.between(2, 6));
  p.key_groups = static_cast<int>(random.between(1, 4));
  p.think_us = random.between(5'000, 60'000);
  constexpr std::array<size_t, 6> kValues = {0, 8, 8, 100, 1000, 6000};
  p.value_bytes = random.pick(kValues);
  p.client_timeout_us = random.between(500, 6000) * 1000;
  p.own_quorums = random.one_in(2);

  p.fault_interval_us = random.between(100, 2000) * 1000;
  for (size_t i = 0; i <= static_cast<size_t>(Fault::kMemberChange); ++i) {
    p.weights[i] = random.one_in(2) ? 0 : static_cast<uint32_t>(random.between(1, 10));
  }
  constexpr std::array<const char*, 4> kLevels = {"linearizable", "linearizable", "session",
                                                  "prefix"};
  p.read_consistency = random.pick(kLevels);
  p.own_levels = !random.one_in(4);
  if (p.nodes == 1) p.weight(Fault::kMemberChange) = 0;
  if (p.weight(Fault::kMemberChange) > 0) {
    p.spares = static_cast<int>(random.between(1, 3));
    p.weight(Fault::kMemberChange) *= 4;  // few strikes find a possible change
  }
  p.other_databases = random.one_in(2);
  // Drawn last, so that it does not change what a seed draws above.
  draw_merging(p, random);
  if (random.one_in(2)) p.soon_us = 1000;
  p.lonely_leaders = p.nodes > 3 && random.one_in(2);
  draw_small_disk(p, random);
  draw_outages(p, random);
  draw_further_clients(p, random);
  draw_losses_and_backups(p);
  draw_everyday_events(p);
  draw_archive(p);
  draw_long_values(p);
  p.draw_sectors();
  return p;
}

}  // namespace kvorum::simulation
