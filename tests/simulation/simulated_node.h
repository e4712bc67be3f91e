// One machine of the simulated cluster: a disk and clocks that outlive the process, and the
// process, when there is one: the real server::Node with its host and its accepted connections.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/node.h"
#include "server/engine/options/options.h"
#include "tests/simulation/simulated_connection.h"
#include "tests/simulation/simulated_host.h"
#include "tests/simulation/virtual_clock.h"
#include "tests/simulation/world.h"
#include "tests/support/simulated_disk.h"

namespace kvorum::simulation {

class SimulatedNode {
 public:
  SimulatedNode(World& world, Endpoint id);
  ~SimulatedNode();

  Endpoint id() const { return id_; }
  VirtualClock& clock() { return clock_; }
  storage::SimulatedDisk& disk() { return *disk_; }
  uint64_t kernel_boots() const { return kernel_boots_; }
  // Null while no process runs.
  server::Node* node() { return process_ == nullptr ? nullptr : process_->node.get(); }
  // The process runs and has loaded its data (as a member of a cluster, or about to be one again).
  bool loaded() { return node() != nullptr && node()->loaded(); }
  bool leads() { return loaded() && node()->log().leading(); }
  // Different for each process.
  uint64_t generation() const { return generation_; }
  bool is_witness() { return node() != nullptr && node()->is_witness(); }
  // From the next start on, a witness is a data node, or the other way round.
  void turn_role() { starts_as_witness_ = !starts_as_witness_; }
  // The newest version that its program knows, from the next start on.
  uint32_t build() const { return build_; }
  void install(uint32_t build) { build_ = build; }

  // --- Starting and ending. Each call is ignored if it makes no sense now.
  void start();
  // The process dies; its kernel keeps what it wrote.
  void crash();
  // The machine dies: what was not synced is lost, kept or torn.
  void power_cut();
  // SIGTERM. The process ends when it has finished its work.
  void stop_cleanly();
  // Replaces the disk by an empty one. REQUIRES: no process runs.
  void wipe();
  void restart_after(int64_t delay_us);
  void pause(int64_t for_us);
  // The node works on one command for so long, and does nothing else except give the signs of life
  // of long work.
  void work(int64_t for_us);
  bool paused() const { return world_.now_us() < paused_until_us_; }
  // The whole machine is suspended, its clocks too.
  void suspend(int64_t for_us);

  // As CONFIG SET does it for an option of one node: until the process ends.
  void set_option(std::string_view name, std::string_view value);

  // Sets replica-priority, also for later processes.
  void set_priority(int64_t priority);
  // Sets `peers`, also for later processes, which get members-follow-peers.
  void declare(std::vector<std::string> peers);

  // --- Faults of the disk.
  void lose_power_after(uint64_t calls) { calls_to_power_loss_ = static_cast<int64_t>(calls); }
  // The process is killed in the middle of its next write to a segment.
  void die_inside_write() { kill_due_ = true; }
  void fail_next_sync() { fail_sync_ = true; }
  void slow_disk(int64_t factor, int64_t until_us);
  void stick_disk(int64_t until_us) { disk_stuck_until_us_ = until_us; }
  void fill_disk(uint64_t room_bytes);
  void free_disk();
  void heal_disk();
  // Names and sizes of its files.
  std::string files();
  // An operator removes the files of orphaned records.
  void clear_orphans();

  // The other nodes have to replace data that was lost on this disk: it was wiped or damaged.
  bool needs_repair = false;
  // Something has happened after which the node cannot know that it has all that it acknowledged.
  bool may_doubt = false;
  bool kept_down = false;  // start() does nothing
  // What a scenario has put into the configuration of a standalone node, or of a spare beside it.
  std::function<void(server::Options&)> configure;
  // In a world of several clusters, node n of this machine's cluster has the endpoint offset + n.
  Endpoint cluster_offset = 0;

  // --- For host and connections.
  // At the next turn of the process; never, if it ends before.
  void post(std::function<void()> input);
  // After virtual time, unless the process has ended.
  void after(int64_t delay_us, std::function<void()> action);
  int64_t disk_delay_us(bool wal);
  // Returns true if the power was cut or the process killed inside a call of the disk, and this
  // process ended.
  bool die_if_due();
  void forget_ready(server::Session& session);

 private:
  struct Process {
    explicit Process(World& world, SimulatedNode& machine, uint64_t seed)
        : host(world, machine, seed) {}
    server::OptionTable options;
    SimulatedHost host;
    std::unique_ptr<server::Node> node;
    std::map<SimulatedNetwork::ConnectionId, std::unique_ptr<SimulatedConnection>> connections;
  };

  void set_options(server::OptionTable& options) const;
  void set_cluster_options(server::Options& options) const;
  void new_disk();
  absl::Status disk_fault(storage::DiskOperation operation, const std::string& path);
  bool has_file(const std::function<bool(const std::string& name)>& matches);
  void end_process();
  void give_sign();
  void schedule_turn();
  void turn();
  void end_turn();
  void serve_ready();
  void close_clients();
  void schedule_tick();
  void tick();
  std::optional<ConnectionEnd> accept(SimulatedNetwork::ConnectionId connection, Endpoint from);
  void on_connection(SimulatedNetwork::ConnectionId id,
                     const std::function<void(SimulatedConnection&)>& event);
  void drop_closed(SimulatedNetwork::ConnectionId id);
  void process_stopped();
  void start_refused(const absl::Status& why, bool wrote);

  World& world_;
  const Endpoint id_;
  VirtualClock clock_;
  std::unique_ptr<storage::SimulatedDisk> disk_;
  std::mt19937_64 disk_random_;
  uint64_t kernel_boots_ = 1;
  uint64_t generation_ = 0;
  uint32_t build_;
  bool starts_as_witness_;
  std::optional<int64_t> priority_;
  std::vector<std::string> declared_;
  std::unique_ptr<Process> process_;
  std::vector<std::function<void()>> inbox_;
  std::vector<server::Session*> serving_;
  bool turn_scheduled_ = false, tick_posted_ = false;
  int64_t paused_until_us_ = 0;

  int64_t calls_to_power_loss_ = -1;  // -1: none is due
  bool kill_due_ = false, killed_ = false;
  bool power_lost_ = false, fail_sync_ = false, sync_failed_ = false, disk_filled_ = false;
  int64_t disk_factor_ = 1, disk_slow_until_us_ = 0, disk_stuck_until_us_ = 0;
};

}  // namespace kvorum::simulation
