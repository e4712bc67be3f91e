#include "tests/simulation/simulated_node.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"
#include "base/check.h"
#include "server/cluster/core/cluster_of.h"
#include "server/commands/whole_node.h"
#include "server/engine/persistence/shut_down.h"
#include "server/engine/replies/pubsub.h"
#include "storage/log/identity.h"

namespace kvorum::simulation {

namespace {

constexpr int64_t kTickUs = 10'000;
// How long input waits for the next turn of the loop, at most.
constexpr uint64_t kTurnUs = 40;
constexpr int64_t kBusyTickUs = 50;
// How often long work checks whether a sign of life is due, at least.
constexpr uint64_t kSignUs = 10'000;

}  // namespace

SimulatedNode::SimulatedNode(World& world, Endpoint id)
    : world_(world),
      id_(id),
      disk_random_(world.random.next()),
      build_(world.parameters.first_build),
      starts_as_witness_(world.parameters.witnesses.contains(id)) {
  new_disk();
  clock_.reboot(0, world.random.between(1'000'000, 1'000'000'000));
  world_.network.listen(id, [this](SimulatedNetwork::ConnectionId connection, Endpoint from) {
    return accept(connection, from);
  });
}

SimulatedNode::~SimulatedNode() {
  if (process_ != nullptr) end_process();
}

void SimulatedNode::new_disk() {
  disk_ = std::make_unique<storage::SimulatedDisk>();
  disk_->set_capacity(world_.parameters.disk_bytes);
  disk_->set_zeros_behind_writes((world_.parameters.seed + id_) % 2 == 1);
  disk_->set_physical_sector_bytes(world_.parameters.sector_bytes);
  disk_->on_rewritten_sector([this](const std::string& path, uint64_t offset) {
    world_.fail("node ", id_, " writes to a sector with synced bytes: ", path, " at ", offset);
  });
  disk_->set_fault([this](storage::DiskOperation operation, const std::string& path) {
    return disk_fault(operation, path);
  });
}

void SimulatedNode::set_options(server::OptionTable& table) const {
  // Set directly, as OptionTable::set() would refuse segments this small.
  auto& options = const_cast<server::Options&>(table.values());
  const Parameters& parameters = world_.parameters;
  options.id = static_cast<int64_t>(id_);
  options.data_dir = "data";
  options.segment_size = parameters.segment_bytes;
  options.snapshot_wal_size = parameters.snapshot_wal_bytes;
  options.snapshot_interval_s = 0;
  if (parameters.max_uncommitted_bytes != 0) {
    options.max_uncommitted_bytes = parameters.max_uncommitted_bytes;
  }
  if (parameters.memory_limits)
    options.memory_limit = (192 + 32 * ((id_ + kernel_boots()) % 4)) << 20;
  options.databases = storage::kMaxDatabases;
  options.maxmemory = parameters.maxmemory;
  options.maxmemory_policy = parameters.maxmemory_policy;
  options.write_timeout_ms = parameters.write_timeout_ms;
  options.slowlog_log_slower_than_us = -1;
  // From the start: a node that is cut off cannot know of the very first change of users.
  if (parameters.users) options.user_lines.push_back({{"founder", "off"}, "simulation"});
  options.replica_priority = priority_.value_or(options.replica_priority);
  if (parameters.has_archive() && build_ == storage::newest_version()) {
    options.archive = "bucket";
    options.archive_interval_s = parameters.archive_interval_s;
    options.archive_keep_for_s = parameters.archive_keep_for_s;
  }
  if (configure) configure(options);
  if (parameters.nodes > 1) set_cluster_options(options);
  if (declared_.empty()) return;
  options.members_follow_peers = true;
  options.peers = declared_;
}

void SimulatedNode::set_cluster_options(server::Options& options) const {
  const Parameters& parameters = world_.parameters;
  options.cluster_id = "simulation";
  options.cluster_secret = kClusterSecret;
  options.witness = starts_as_witness_;
  // A node that is added later knows two of the founders.
  const bool founder = static_cast<int>(id_) <= parameters.nodes;
  for (int node = 1; node <= (founder ? parameters.nodes : 2); ++node) {
    options.peers.push_back(base::concat(node, "=node-", node, ":7000"));
  }
  if (!founder) options.peers.push_back(base::concat(id_, "=node-", id_, ":7000"));
  options.write_quorum = parameters.write_quorum;
  options.divergence = parameters.divergence;
  options.read_consistency = parameters.read_consistency;
  options.lease_based_reads = parameters.lease_based_reads;
  options.heartbeat_ms = parameters.heartbeat_ms;
  options.election_timeout_ms = parameters.election_timeout_ms;
}

// --- Starting and ending.

void SimulatedNode::start() {
  if (process_ != nullptr || kept_down) return;
  if (world_.parameters.changes_owner) disk_->change_owner();
  // The directory has an instance and no log yet.
  may_doubt |= disk_->exists("data/identity") &&
               !storage::read_identity(*disk_, "data").value_or(storage::Identity()).has_log;
  clock_.resume(world_.now_us());
  world_.print("node ", id_, " starts");
  world_.trace.add(id_);
  world_.network.power_on(id_);
  ++generation_;
  process_ = std::make_unique<Process>(world_, *this, world_.random.next());
  set_options(process_->options);
  process_->host.read_files = [this] {
    server::OptionTable options;
    set_options(options);
    return options;
  };
  process_->node =
      std::make_unique<server::Node>(process_->options, process_->host, server::whole_node());
  const uint64_t writes = disk_->calls(storage::DiskOperation::kWrite);
  const absl::Status status = node()->start();
  if (die_if_due()) return;
  if (!status.ok()) {
    return start_refused(status, disk_->calls(storage::DiskOperation::kWrite) > writes);
  }
  world_.observer->process_started(*this);
  schedule_tick();
  schedule_turn();
}

void SimulatedNode::start_refused(const absl::Status& why, bool wrote) {
  world_.print("node ", id_, " cannot start: ", base::view(why.message()));
  const bool too_old = base::view(why.message()).find("newer version") != std::string_view::npos;
  if (too_old && build_ < storage::newest_version()) {
    world_.faults.count(Fault::kOldBuildRefused);
    if (wrote) world_.fail("node ", id_, " writes to a directory that it does not understand");
    install(storage::newest_version());
  } else if (!disk_filled_ && !sync_failed_) {
    world_.fail("node ", id_, " refuses to start: ", base::view(why.message()));
  }
  sync_failed_ = false;
  end_process();
  disk_->crash();
  restart_after(500'000);
}

bool SimulatedNode::has_file(const std::function<bool(const std::string& name)>& matches) {
  return std::ranges::any_of(disk_->list("data").value_or(std::vector<std::string>()), matches);
}

void SimulatedNode::end_process() {
  inbox_.clear();
  serving_.clear();
  turn_scheduled_ = tick_posted_ = false;
  paused_until_us_ = 0;
  process_.reset();
  // Events of the old process, and what its end has caused, are ignored from now on.
  ++generation_;
}

void SimulatedNode::crash() {
  if (process_ == nullptr) return;
  world_.print("node ", id_, " crashes");
  world_.observer->process_ends(*this);
  world_.network.process_died(id_);
  end_process();
  disk_->crash();
}

void SimulatedNode::power_cut() {
  world_.print("node ", id_, " loses its power");
  if (process_ != nullptr) world_.observer->process_ends(*this);
  world_.network.power_off(id_);
  if (process_ != nullptr) end_process();
  power_lost_ = false;
  calls_to_power_loss_ = -1;
  may_doubt |= has_file([this](const std::string& name) {
    return name.ends_with("-unsynced") ||
           (name.starts_with("segment-") && disk_->has_unsynced("data/" + name));
  });
  disk_->power_cut(disk_random_);
  ++kernel_boots_;
  clock_.reboot(world_.now_us(), world_.random.between(1'000'000, 30'000'000));
}

void SimulatedNode::stop_cleanly() {
  if (!loaded()) return;
  world_.print("node ", id_, " is asked to stop");
  post([this] { node()->shut_down().begin(/*snapshot=*/false, /*force=*/true); });
}

void SimulatedNode::process_stopped() {
  const int exit_code = process_->host.exit_code;
  world_.print("node ", id_, " has ended with exit code ", exit_code);
  if (exit_code != 0 && !sync_failed_ && !disk_filled_) {
    world_.fail("node ", id_, " gave up though its disk is well");
  }
  const bool with_machine = sync_failed_ && world_.random.one_in(2);
  sync_failed_ = false;
  if (with_machine) {
    // Nobody knows what a failed sync leaves on the disk.
    power_cut();
  } else {
    crash();
  }
  restart_after(world_.random.between(10'000, 2'000'000));
}

void SimulatedNode::wipe() {
  CHECK(process_ == nullptr);
  world_.print("node ", id_, " gets an empty disk");
  new_disk();
  disk_filled_ = sync_failed_ = false;
  needs_repair = true;
  world_.observer->disk_wiped(*this);
}

void SimulatedNode::restart_after(int64_t delay_us) {
  world_.queue.after(delay_us, [this] { start(); });
}

void SimulatedNode::pause(int64_t for_us) {
  if (process_ == nullptr) return;
  clock_.resume(world_.now_us());
  const bool ends_earlier = world_.now_us() + for_us < paused_until_us_;
  paused_until_us_ = world_.now_us() + for_us;
  // Its next turn was scheduled for the end of the earlier pause.
  if (ends_earlier && std::exchange(turn_scheduled_, false)) schedule_turn();
}

void SimulatedNode::suspend(int64_t for_us) {
  if (process_ == nullptr || paused()) return;
  world_.print("node ", id_, " is suspended for ", for_us, " us");
  pause(for_us);
  clock_.suspend(world_.now_us(), for_us);
}

void SimulatedNode::work(int64_t for_us) {
  pause(for_us);
  give_sign();
}

void SimulatedNode::give_sign() {
  after(1 + static_cast<int64_t>(world_.random.below(kSignUs)), [this] {
    if (!paused()) return;
    cluster_of(*node()).keep_alive();
    give_sign();
  });
}

void SimulatedNode::set_option(std::string_view name, std::string_view value) {
  post([this, option = server::OptionTable::find(name), text = std::string(value)] {
    CHECK(process_->options.set(*option, text).ok());
    node()->options_changed();
  });
}

void SimulatedNode::set_priority(int64_t priority) {
  priority_ = priority;
  if (process_ != nullptr) set_option("replica-priority", std::to_string(priority));
}

void SimulatedNode::declare(std::vector<std::string> peers) {
  declared_ = std::move(peers);
  if (process_ != nullptr) set_option("peers", absl::StrJoin(declared_, ","));
}

// --- The disk.

absl::Status SimulatedNode::disk_fault(storage::DiskOperation operation, const std::string& path) {
  using enum storage::DiskOperation;
  if (power_lost_) return absl::InternalError("the power is gone");
  killed_ |= kill_due_ && operation == kWrite && path.starts_with("data/segment-");
  if (killed_) return absl::InternalError("the process is killed");
  const bool changes =
      operation != kRead && operation != kList && operation != kSize && operation != kOpen;
  if (!changes) return absl::OkStatus();
  if (calls_to_power_loss_ >= 0 && calls_to_power_loss_-- == 0) {
    power_lost_ = true;
    world_.faults.count(Fault::kPowerCutInsideWrite);
    return absl::InternalError("the power is gone");
  }
  if (fail_sync_ && operation == kSync) {
    fail_sync_ = false;
    sync_failed_ = may_doubt = true;
    world_.faults.count(Fault::kFailedSync);
    return absl::InternalError("simulated I/O error");
  }
  return absl::OkStatus();
}

bool SimulatedNode::die_if_due() {
  if (!power_lost_ && !killed_) return false;
  if (std::exchange(killed_, false)) {
    kill_due_ = false;
    world_.faults.count(Fault::kKillInsideWrite);
  }
  power_lost_ ? power_cut() : crash();
  restart_after(world_.random.between(10'000, 2'000'000));
  return true;
}

int64_t SimulatedNode::disk_delay_us(bool wal) {
  const int64_t now_us = world_.now_us();
  int64_t delay_us = 15 + world_.random.around(wal ? world_.parameters.sync_us : 60);
  if (now_us < disk_slow_until_us_) delay_us *= disk_factor_;
  if (now_us < disk_stuck_until_us_) delay_us += disk_stuck_until_us_ - now_us;
  return delay_us;
}

void SimulatedNode::slow_disk(int64_t factor, int64_t until_us) {
  disk_factor_ = factor;
  disk_slow_until_us_ = until_us;
}

void SimulatedNode::fill_disk(uint64_t room_bytes) {
  disk_filled_ = true;
  disk_->set_capacity(std::min(world_.parameters.disk_bytes, disk_->used_bytes() + room_bytes));
}

void SimulatedNode::free_disk() {
  disk_filled_ = false;
  disk_->set_capacity(world_.parameters.disk_bytes);
}

void SimulatedNode::clear_orphans() {
  if (world_.parameters.disk_bytes == UINT64_MAX || disk_filled_) return;
  // Their room is added to the disk's instead: no test fault may hit a call of the node for this.
  const auto names = disk_->list("data");
  if (!names.ok()) return;
  uint64_t bytes = 0;
  for (const std::string& name : *names) {
    if (name.starts_with("orphaned-")) bytes += disk_->contents("data/" + name).size();
  }
  disk_->set_capacity(world_.parameters.disk_bytes + bytes);
}

std::string SimulatedNode::files() {
  const auto names = disk_->list("data");
  std::string text;
  for (const std::string& name : names.ok() ? *names : std::vector<std::string>()) {
    text += base::concat(" ", name, " ", disk_->contents("data/" + name).size());
  }
  return text;
}

void SimulatedNode::heal_disk() {
  free_disk();
  calls_to_power_loss_ = -1;
  fail_sync_ = kill_due_ = false;
  disk_slow_until_us_ = disk_stuck_until_us_ = 0;
}

// --- Turns of the loop.

void SimulatedNode::after(int64_t delay_us, std::function<void()> action) {
  world_.queue.after(delay_us, [this, generation = generation_, action = std::move(action)] {
    if (generation == generation_) action();
  });
}

void SimulatedNode::post(std::function<void()> input) {
  inbox_.push_back(std::move(input));
  schedule_turn();
}

void SimulatedNode::schedule_turn() {
  if (turn_scheduled_) return;
  turn_scheduled_ = true;
  const int64_t pause_us = std::max<int64_t>(0, paused_until_us_ - world_.now_us());
  after(pause_us + static_cast<int64_t>(world_.random.below(kTurnUs)), [this] { turn(); });
}

void SimulatedNode::turn() {
  turn_scheduled_ = false;
  if (paused()) {
    schedule_turn();
    return;
  }
  for (const auto& input : std::exchange(inbox_, {})) {
    input();
    if (process_->host.has_stopped()) break;
    world_.observer->input_handled(*this);
  }
  if (!process_->host.has_stopped()) end_turn();
  if (process_->host.has_stopped() && process_->host.exit_code == 0) close_clients();
  if (die_if_due()) return;
  world_.observer->turn_ended(*this);
  if (process_->host.has_stopped()) {
    process_stopped();
  } else if (process_->host.any_ready()) {
    schedule_turn();
  }
}

void SimulatedNode::end_turn() {
  // Replies that leave in one round may make other sessions ready.
  for (int round = 0; round < 4; ++round) {
    serve_ready();
    node()->end_turn();
    if (!process_->host.any_ready() || process_->host.has_stopped()) break;
  }
  node()->next_turn();
}

// As Server::close_everything(): the last replies leave, and the clients go before the peers, which
// are told so. The simulated network delivers all that was sent before a connection is closed.
void SimulatedNode::close_clients() {
  do {
    end_turn();
  } while (process_->host.any_ready());
  for (const auto& [id, connection] : process_->connections) {
    if (connection->from_client()) connection->close(/*tell_other_side=*/true);
  }
  node()->pubsub().report_now();
}

void SimulatedNode::serve_ready() {
  if (!process_->host.any_ready()) return;
  node()->refresh_clock();
  serving_ = process_->host.take_ready();
  for (size_t i = 0; i < serving_.size(); ++i) {
    if (serving_[i] == nullptr) continue;
    auto* connection = reinterpret_cast<SimulatedConnection*>(serving_[i]->connection.host_tag);
    connection->handle_ready();
    drop_closed(connection->id());
  }
  serving_.clear();
}

void SimulatedNode::forget_ready(server::Session& session) {
  process_->host.forget(session);
  std::replace(serving_.begin(), serving_.end(), &session, static_cast<server::Session*>(nullptr));
}

void SimulatedNode::schedule_tick() {
  after(kTickUs + static_cast<int64_t>(world_.random.below(500)), [this] {
    if (!std::exchange(tick_posted_, true)) post([this] { tick(); });
    schedule_tick();
  });
}

void SimulatedNode::tick() {
  tick_posted_ = false;
  if (!node()->tick()) return;
  // There is more to do immediately.
  after(kBusyTickUs, [this] {
    if (!std::exchange(tick_posted_, true)) post([this] { tick(); });
  });
}

// --- Accepted connections.

std::optional<ConnectionEnd> SimulatedNode::accept(SimulatedNetwork::ConnectionId id,
                                                   Endpoint from) {
  if (process_ == nullptr) return std::nullopt;
  post([this, id, from] {
    process_->connections[id] = std::make_unique<SimulatedConnection>(world_, *this, id, from);
  });
  ConnectionEnd end;
  end.received = [this, id](std::string bytes) {
    post([this, id, bytes = std::move(bytes)] {
      on_connection(id, [&bytes](SimulatedConnection& each) { each.received(bytes); });
    });
  };
  end.closed = [this, id](std::string_view) {
    post([this, id] {
      on_connection(id, [](SimulatedConnection& each) { each.other_side_closed(); });
    });
  };
  return end;
}

void SimulatedNode::on_connection(SimulatedNetwork::ConnectionId id,
                                  const std::function<void(SimulatedConnection&)>& event) {
  const auto found = process_->connections.find(id);
  if (found == process_->connections.end()) return;
  event(*found->second);
  drop_closed(id);
}

void SimulatedNode::drop_closed(SimulatedNetwork::ConnectionId id) {
  const auto found = process_->connections.find(id);
  if (found != process_->connections.end() && found->second->closed()) {
    process_->connections.erase(found);
  }
}

}  // namespace kvorum::simulation
