// The host of one process on a simulated machine, under virtual time. Jobs of its background
// threads take drawn delays and do their disk work at one instant of it; connections are those of
// the simulated network.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "tests/simulation/simulated_dialler.h"
#include "tests/simulation/simulated_network.h"
#include "tests/support/random.h"
#include "tests/support/test_host.h"

namespace kvorum::simulation {

class SimulatedNode;
struct World;

class SimulatedHost final : public server::TestHost {
 public:
  SimulatedHost(World& world, SimulatedNode& machine, uint64_t seed);

  int64_t wall_us() override;
  int64_t monotonic_us() override;
  uint64_t random() override { return random_.next(); }
  std::array<uint8_t, 16> kernel_boot() override;
  void log(server::LogLevel level, std::string_view message) override;
  storage::FileSystem& file_system() override;
  void run(server::Lane lane, std::function<void()> work, std::function<void()> done) override;
  Dialler& dialler(server::LinkKind kind) override { return diallers_[static_cast<size_t>(kind)]; }
  int64_t soon_us() const override;

  // --- For the machine.
  std::vector<server::Session*> take_ready() { return std::exchange(ready, {}); }
  bool any_ready() const { return !ready.empty(); }
  void forget(server::Session& session) { std::erase(ready, &session); }
  bool has_stopped() const { return exit_code >= 0; }

 private:
  struct Job {
    std::function<void()> work, done;
  };
  struct LaneState {
    std::deque<Job> jobs;
    bool busy = false;
  };
  int64_t store_delay_us(server::Lane lane);
  void start_job(server::Lane lane);
  void perform(server::Lane lane);
  void finish(server::Lane lane);

  World& world_;
  SimulatedNode& machine_;
  Random random_;
  std::array<LaneState, server::kLanes> lanes_;
  std::array<SimulatedDialler, server::kLinkKinds> diallers_;  // by LinkKind
};

}  // namespace kvorum::simulation
