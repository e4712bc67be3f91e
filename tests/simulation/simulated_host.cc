#include "tests/simulation/simulated_host.h"

#include <utility>

#include "base/check.h"
#include "tests/simulation/simulated_bucket.h"
#include "tests/simulation/simulated_node.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation {

using server::LinkKind;

SimulatedHost::SimulatedHost(World& world, SimulatedNode& machine, uint64_t seed)
    : world_(world),
      machine_(machine),
      random_(seed),
      diallers_{{{world, machine, LinkKind::kPeer},
                 {world, machine, LinkKind::kRegion},
                 {world, machine, LinkKind::kMigration},
                 {world, machine, LinkKind::kShard}}} {
  newest = machine.build();
  // Waste that never ends, so that all entries move all the time, a slice in each tick.
  memory.heap = {.allocated_bytes = 100 << 20, .active_bytes = 125 << 20};
  if (world.bucket != nullptr) {
    archive_store = [this] { return world_.bucket->store().connect(machine_.disk()); };
  }
}

int64_t SimulatedHost::wall_us() { return machine_.clock().wall_us(world_.now_us()); }

int64_t SimulatedHost::monotonic_us() { return machine_.clock().monotonic_us(world_.now_us()); }

std::array<uint8_t, 16> SimulatedHost::kernel_boot() {
  return {static_cast<uint8_t>(machine_.id()), static_cast<uint8_t>(machine_.kernel_boots()),
          static_cast<uint8_t>(machine_.kernel_boots() >> 8), 1};
}

void SimulatedHost::log(server::LogLevel, std::string_view message) {
  world_.print("node ", machine_.id(), ": ", message);
}

storage::FileSystem& SimulatedHost::file_system() { return machine_.disk(); }

int64_t SimulatedHost::soon_us() const { return world_.parameters.soon_us; }

// --- Background threads.

void SimulatedHost::run(server::Lane lane, std::function<void()> work, std::function<void()> done) {
  LaneState& state = lanes_[static_cast<size_t>(lane)];
  state.jobs.push_back({std::move(work), std::move(done)});
  if (!state.busy) start_job(lane);
}

int64_t SimulatedHost::store_delay_us(server::Lane lane) {
  const bool calls_store = lane == server::Lane::kArchiveLog || lane == server::Lane::kArchiveBulk;
  return calls_store && world_.bucket != nullptr ? world_.bucket->draw_delay_us() : 0;
}

void SimulatedHost::start_job(server::Lane lane) {
  lanes_[static_cast<size_t>(lane)].busy = true;
  // A sync promises nothing for writes that come after its start, so its delay follows its effect.
  const bool sync = lane == server::Lane::kSync;
  const int64_t disk_us = sync ? 0 : machine_.disk_delay_us(lane == server::Lane::kWal);
  machine_.after(disk_us + store_delay_us(lane), [this, lane] { perform(lane); });
}

void SimulatedHost::perform(server::Lane lane) {
  lanes_[static_cast<size_t>(lane)].jobs.front().work();
  // The machine may have lost its power in this job, and this host with it.
  if (machine_.die_if_due()) return;
  const bool sync = lane == server::Lane::kSync;
  const int64_t disk_us = machine_.disk_delay_us(/*wal=*/sync) / (sync ? 1 : 4);
  machine_.after(disk_us + store_delay_us(lane),
                 [this, lane] { machine_.post([this, lane] { finish(lane); }); });
}

void SimulatedHost::finish(server::Lane lane) {
  LaneState& state = lanes_[static_cast<size_t>(lane)];
  const Job job = std::move(state.jobs.front());
  state.jobs.pop_front();
  state.busy = false;
  job.done();
  if (!state.busy && !state.jobs.empty()) start_job(lane);
}

}  // namespace kvorum::simulation
