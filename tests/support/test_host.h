// The host of a node, or of a part of one, in tests: a disk in memory, clocks that only tests move,
// lanes that run when told to, connections whose bytes are kept. The simulator's host is built on
// it.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/engine/host/allocator.h"
#include "server/engine/host/host.h"
#include "tests/support/simulated_disk.h"

namespace kvorum::server {

// Reports what the test says.
struct TestAllocator final : Allocator {
  HeapUse use() override { return heap; }
  int64_t taken_bytes() override { return taken += taken_per_look; }
  bool worth_moving(const void*) override { return wants_moves; }
  void bypass_cache(bool) override {}

  HeapUse heap;
  int64_t taken = 0, taken_per_look = 0;
  bool wants_moves = true;
  int releases = 0;  // of free pages
};

class TestHost : public Host, public Dialler {
 public:
  struct Connection {
    std::string address;
    std::string bytes;                                       // that were sent
    std::vector<std::shared_ptr<const std::string>> bodies;  // shared ones among them
    size_t unsent = 0;                                       // of them, still in the host
  };

  int64_t wall_us() override { return wall_now_us; }
  int64_t monotonic_us() override { return monotonic_now_us; }
  int64_t stopwatch_us() override { return stopwatch_now_us += us_per_look; }
  uint64_t random() override {
    random_state = random_state * 6364136223846793005u + 1442695040888963407u;
    return random_state ^ random_state >> 29;
  }
  std::array<uint8_t, 16> kernel_boot() override { return {1}; }
  uint32_t newest_version() const override { return newest; }
  uint64_t (*lane_clock_us())() override { return nullptr; }
  void log(LogLevel level, std::string_view message) override {
    log_lines.emplace_back(message);
    if (level == LogLevel::kWarning) warnings.emplace_back(message);
  }
  void show_loading(const LoadingProgress&) override {}
  storage::FileSystem& file_system() override { return disk; }
  void run(Lane lane, std::function<void()> work, std::function<void()> done) override {
    lanes_[static_cast<size_t>(lane)].push_back({std::move(work), std::move(done)});
  }
  std::shared_ptr<storage::ArchiveStore> make_archive_store() override { return archive_store(); }
  void session_ready(Session& session) override { ready.push_back(&session); }
  bool has_hung_up(const Session&) override { return clients_have_hung_up; }
  Dialler& dialler(LinkKind kind) override {
    return kind == LinkKind::kPeer ? *this : Host::dialler(kind);
  }
  void dial(Slot peer, const std::string& address) override {
    ++dials;
    connections[storage::NodeId{peer}] = {
        .address = address, .bytes = {}, .bodies = {}, .unsent = 0};
  }
  void send(Slot peer, std::string bytes) override {
    Connection& connection = connections.at(storage::NodeId{peer});
    connection.bytes += bytes;
    ++writes;
    if (!socket_takes_all) connection.unsent += bytes.size();
  }
  void send_shared(Slot peer, std::string head,
                   const std::shared_ptr<const std::string>& body) override {
    const auto found = connections.find(storage::NodeId{peer});
    if (found != connections.end()) found->second.bodies.push_back(body);
    Dialler::send_shared(peer, std::move(head), body);
  }
  size_t unsent_bytes(Slot peer) override { return connections.at(storage::NodeId{peer}).unsent; }
  void hang_up(Slot peer) override { connections.erase(storage::NodeId{peer}); }
  void serve_while_busy(const Session&) override { while_busy(); }
  ProcessFigures process_figures() override { return figures; }
  Allocator* allocator() override { return &memory; }
  void release_free_memory(bool) override { ++memory.releases; }
  NetworkBytes network_bytes() const override { return network; }
  void options_changed() override { ++option_changes; }
  absl::Status rewrite_configuration() override {
    if (rewrite_result.ok()) rewrite_files();
    return rewrite_result;
  }
  std::optional<OptionTable> read_configuration() override { return read_files(); }
  void stopped(int code) override { exit_code = code; }

  // Runs one job of the lane and delivers it; false if there is none.
  bool run_one(Lane lane) {
    auto& jobs = lanes_[static_cast<size_t>(lane)];
    if (jobs.empty()) return false;
    const Job job = std::move(jobs.front());
    jobs.pop_front();
    job.work();
    job.done();
    return true;
  }

  // The process died: what was on its lanes is gone.
  void drop_jobs() {
    for (auto& jobs : lanes_) jobs.clear();
    ready.clear();
    disk.crash();
  }

  storage::SimulatedDisk disk;
  uint32_t newest = storage::newest_version();  // an older build's is lower
  int64_t wall_now_us = 1'700'000'000'000'000;
  int64_t monotonic_now_us = 1'000'000;
  int64_t stopwatch_now_us = 0, us_per_look = 50;
  uint64_t random_state = 42;
  std::vector<std::string> log_lines, warnings;
  std::vector<Session*> ready;
  bool clients_have_hung_up = false;
  std::map<storage::NodeId, Connection> connections;
  bool socket_takes_all = true;
  std::function<void()> while_busy = [] {};
  int dials = 0;
  int writes = 0;
  ProcessFigures figures;
  TestAllocator memory;
  NetworkBytes network;
  int option_changes = 0;
  absl::Status rewrite_result;
  std::function<void()> rewrite_files = [] {};
  std::function<std::optional<OptionTable>()> read_files = [] { return std::nullopt; };
  std::function<std::shared_ptr<storage::ArchiveStore>()> archive_store = [] { return nullptr; };
  int exit_code = -1;

 private:
  struct Job {
    std::function<void()> work, done;
  };
  std::deque<Job> lanes_[kLanes];
};

}  // namespace kvorum::server
