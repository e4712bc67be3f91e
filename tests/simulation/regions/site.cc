#include "tests/simulation/regions/site.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>

#include "absl/strings/str_join.h"
#include "server/cluster/core/cluster_of.h"
#include "storage/keyspace/system_string.h"
#include "storage/log/wal.h"
#include "storage/regions/region_state.h"

namespace kvorum::simulation {

namespace {

constexpr std::array<const char*, kMostSites> kSiteNames = {"a", "b", "c", "d", "e"};
constexpr int64_t kNodeCheckIntervalUs = 1'000'000;

}  // namespace

Site::Site(World& world, const RegionPlan& plan, size_t index, RecordBook& book)
    : leaves(plan.sites[index].victim),
      world_(world),
      plan_(plan),
      book_(book),
      index_(index),
      name_(index < kMostSites ? kSiteNames.at(index) : base::concat("site-", index)),
      log_(world, book, name_) {
  for (int node = 1; node <= plan.sites[index].nodes; ++node) {
    nodes_.push_back(std::make_unique<SimulatedNode>(world, endpoint_of(index, node)));
    nodes_.back()->cluster_offset = endpoint_of(index, 0);
    nodes_.back()->configure = [this, node](server::Options& options) { configure(node, options); };
    nodes_.back()->clock().set_drift(0, world.random.between(-200, 200));
  }
  set_clocks(0);
}

void Site::add_addresses(size_t site, std::vector<std::string>& addresses) const {
  for (int node = 1; node <= plan_.sites[site].nodes; ++node) {
    addresses.push_back(address_of(endpoint_of(site, node)));
  }
}

void Site::configure(int node, server::Options& options) const {
  const SitePlan& site = plan_.sites[index_];
  options.id = node;
  options.backlog_size = plan_.recent_bytes;
  if (site.nodes > 1) {
    options.cluster_id = "cluster-" + name_;
    options.cluster_secret = kClusterSecret;
    for (int peer = 1; peer <= site.nodes; ++peer) {
      options.peers.push_back(base::concat(peer, "=", address_of(endpoint_of(index_, peer))));
    }
  }
  options.region_name = name_;
  options.region_secret = "what the regions prove to each other";
  options.region_timeout_ms = plan_.region_timeout_ms;
  options.region_history_memory = site.history_bytes;
  options.region_read_quorum = plan_.read_quorum.word;
  options.region_write_quorum = plan_.write_quorum.word;
  for (size_t other = 0; other < plan_.sites.size(); ++other) {
    if (unlisted.contains(other)) continue;
    if (plan_.linked(index_, other) && (plan_.both_dial || other < index_)) {
      add_addresses(other, options.region_sources);
    }
  }
  // Left out afterwards, or every region would have a link with the first one.
  if (index_ != 0 && (keeps_primary || !log_.member())) add_addresses(0, options.region_join);
  if (adjust) adjust(options);
}

SimulatedNode& Site::any_node(Random& random) const { return *nodes_[random.below(nodes_.size())]; }

SimulatedNode* Site::leader() const {
  SimulatedNode* best = nullptr;
  for (const auto& each : nodes_) {
    if (!each->leads()) continue;
    if (best == nullptr || each->node()->log().term() > best->node()->log().term()) {
      best = each.get();
    }
  }
  return best;
}

std::optional<server::RegionFigures> Site::figures() const {
  SimulatedNode* leading = leader();
  return leading == nullptr ? std::nullopt : server::region_figures(*leading->node());
}

void Site::start() {
  started_ = true;
  for (const auto& each : nodes_) each->restart_after(world_.random.between(0, 20'000));
}

std::vector<std::string> Site::address_update() const {
  server::Options options;
  configure(1, options);
  return {"CONFIG",         "SET",
          "region-sources", absl::StrJoin(options.region_sources, " "),
          "region-join",    absl::StrJoin(options.region_join, " ")};
}

void Site::set_clocks(int64_t ahead_us) {
  for (const auto& each : nodes_) {
    each->clock().set_wall_offset(world_.now_us(), ahead_us + world_.random.between(-9000, 9000));
  }
}

bool Site::nodes_are_checked() const { return checked_us_.size() == nodes_.size(); }

void Site::process_ends(SimulatedNode& machine) {
  commits_.process_ends();
  has_restarted_ = true;
  checked_us_.erase(machine.id());
}

void Site::input_handled(SimulatedNode& machine) {
  if (!follows_) return;
  commits_.follow(machine, [this](const storage::RecordView& record) {
    log_.committed(record);
    if (after_commit) after_commit();
  });
}

void Site::turn_ended(SimulatedNode& machine) {
  check_time(machine);
  if (!follows_ || !machine.loaded()) return;
  input_handled(machine);
  check_node(machine);
  if (machine.needs_repair) {
    const replication::Replica& replica = cluster_of(*machine.node()).replica();
    machine.needs_repair = !replica.is_voter() || replica.doubtful() ||
                           machine.node()->log().wal().synced().lsn < committed().lsn;
  }
}

// A node has followed once it shows a recent time that a leader has logged after the node's start.
void Site::note_start(SimulatedNode& machine) {
  constexpr int64_t kRecentUs = 1'000'000;
  Start& start = starts_[machine.id()];
  if (start.process != machine.generation()) start = {machine.generation(), world_.now_us(), false};
  if (start.has_followed) return;
  server::Node& node = *machine.node();
  if (node.log().leading() || node.cluster_status().only_voter) {
    last_start_us_ = std::max(last_start_us_, start.loaded_us);
    return;
  }
  const auto stored =
      storage::decode_stored_time(system_string(node.keyspace(), storage::kRegionTimeKey));
  if (!stored.has_value()) return;
  const int64_t logged_us =
      1000 * std::max(stored->time_ms, stored->unconfirmed_ms) - VirtualClock::kEpochUs;
  start.has_followed = logged_us > std::max(start.loaded_us, world_.now_us() - kRecentUs);
}

// While all clocks are right, a record has the true time, and so has its stamp. Then the later of
// two writes wins if they are more than twice the margin apart.
void Site::check_time(SimulatedNode& machine) {
  constexpr int64_t kRightUs = 250'000, kMarginMs = 1000;
  const int64_t true_us = VirtualClock::kEpochUs + world_.now_us();
  book_.clock_was_wrong |= std::abs(machine.clock().wall_us(world_.now_us()) - true_us) > kRightUs;
  if (!machine.loaded()) return;
  note_start(machine);
  server::Node& node = *machine.node();
  const server::RecordLog& log = node.log();
  const Turn before = std::exchange(last_turns_[machine.id()],
                                    {true_us, log.leading() ? log.last() : storage::Position()});
  const bool wrote =
      log.leading() && before.led_to.term == log.last().term && before.led_to.lsn < log.last().lsn;
  if (!wrote || book_.clock_was_wrong || !node.region_status().active) return;
  const auto time_ms = static_cast<int64_t>(log.time_ms());
  const auto stamp_ms = static_cast<int64_t>(storage::HybridLogicalClock::wall_ms(log.last_hlc()));
  // After a long stop, stamps wait for the first write of a client.
  const bool stamps_wait = node.clock_doubt().refuses_keys();
  const int64_t least_ms = stamps_wait ? time_ms : std::min(time_ms, stamp_ms);
  if (least_ms >= before.true_us / 1000 - kMarginMs &&
      std::max(time_ms, stamp_ms) <= true_us / 1000 + kMarginMs)
    return;
  world_.fail("all clocks are right, but at node ", machine.id(), " lsn ", log.last().lsn.value(),
              " has a time that is off by ", time_ms - true_us / 1000, " ms, and a stamp by ",
              stamp_ms - true_us / 1000);
}

// Also the bases and the regions' state, which snapshots, undo and recovery have to keep.
void Site::check_node(SimulatedNode& machine) {
  if (machine.node()->log().applied() != committed()) return;
  if (cluster_of(*machine.node()).snapshots().keyspace_dropped()) return;
  const auto [checked, first] = checked_us_.emplace(machine.id(), world_.now_us());
  if (!first && world_.now_us() < checked->second + kNodeCheckIntervalUs) return;
  checked->second = world_.now_us();
  const storage::ModelContents held = storage::contents_of(machine.node()->keyspace());
  for (const size_t table : machine.node()->keyspace().tables()) {
    if (held[table] == log_.contents()[table]) continue;
    return world_.fail("node ", machine.id(), " does not hold what its log says up to lsn ",
                       committed().lsn.value(), ", in table ", table, ": ",
                       first_difference(held[table], log_.contents()[table]));
  }
}

}  // namespace kvorum::simulation
