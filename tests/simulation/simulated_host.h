// The host of one process on a simulated machine, under virtual time. Jobs of its background
// threads take drawn delays and do their disk work at one instant of it; connections are those of
// the simulated network.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "tests/simulation/simulated_network.h"
#include "tests/simulation/simulated_region_dialler.h"
#include "tests/support/random.h"
#include "tests/support/test_host.h"

namespace kvorum::server {
class Node;
}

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
  void dial(storage::NodeId peer, const std::string& address) override;
  void send_to_peer(storage::NodeId peer, std::string head,
                    std::shared_ptr<const std::string> body) override;
  size_t peer_unsent_bytes(storage::NodeId peer) override;
  void hang_up(storage::NodeId peer) override;
  server::Dialler& region_dialler() override { return region_dialler_; }
  int64_t soon_us() const override;

  // --- For the machine.
  void set_node(server::Node* node) { node_ = node; }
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
  void start_job(server::Lane lane);
  void perform(server::Lane lane);
  void finish(server::Lane lane);
  void print_messages(storage::NodeId peer, std::string_view bytes);
  // Passes an event about the connection to the peer on to the node, unless that connection is gone
  // by then.
  void tell(storage::NodeId peer, SimulatedNetwork::ConnectionId id, std::function<void()> event);

  World& world_;
  SimulatedNode& machine_;
  Random random_;
  server::Node* node_ = nullptr;
  std::array<LaneState, server::kLanes> lanes_;
  std::map<storage::NodeId, SimulatedNetwork::ConnectionId> links_;
  SimulatedRegionDialler region_dialler_;
};

}  // namespace kvorum::simulation
