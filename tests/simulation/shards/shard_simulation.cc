#include "tests/simulation/shards/shard_simulation.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "tests/simulation/regions/random_load.h"
#include "tests/simulation/regions/region_nemesis.h"
#include "tests/simulation/shards/broadcast_clients.h"
#include "tests/simulation/shards/cluster_events.h"
#include "tests/simulation/shards/search_clients.h"
#include "tests/simulation/shards/shard_sites.h"
#include "tests/simulation/shards/slot_clients.h"
#include "tests/simulation/shards/slot_mover.h"

namespace kvorum::simulation {

namespace {

bool syncs_lazily(uint64_t seed) { return seed % 5 == 0; }

// A late CREATE finds that slots have moved to a shard that was added.
bool is_done(const std::string& reply) {
  return reply == "OK" || reply.find("shards that are not listed") != std::string::npos;
}

RegionPlan draw_shard_plan(uint64_t seed) {
  RegionPlan plan = RegionPlan::draw(seed);
  Random random(seed);
  for (SitePlan& site : plan.sites)
    site = {.nodes = random.one_in(3) ? 1 : 3, .distance_us = site.distance_us / 8};
  using enum Fault;
  // These could then take acknowledged writes.
  for (const Fault fault :
       {kPowerCut, kPowerCutInsideWrite, kPowerCutEverywhere, kWipe, kFailedSync}) {
    if (syncs_lazily(seed)) plan.world.weight(fault) = 0;
  }
  return plan;
}

class ShardSimulation {
 public:
  ShardSimulation(uint64_t seed, bool print) : federation_(draw_shard_plan(seed), print) {}

  Result run() {
    for (Site& site : federation_.sites()) {
      configure_as_shard(site);
      if (syncs_lazily(world_.parameters.seed)) {
        site.adjust = [usual = site.adjust](server::Options& options) {
          usual(options);
          options.fsync = storage::FsyncPolicy::kEverySecond;
        };
      }
      site.start();
    }
    strike_and_heal();
    if (!world_.verdict.failed()) finish_deployment();
    await([&] { return owners_.at_rest(); }, "a move does not end, or a hidden key stays");
    clients_.finish();
    searches_.stop_searching();
    await([&] { return clients_.finished(); }, "a slot is not served");
    if (!world_.verdict.failed()) mover_.add_all();
    // A late hand-over to a preferred node may lose the messages that are demanded below.
    for (Site& site : federation_.sites()) {
      for (const auto& node : site.nodes()) node->set_priority(100);
    }
    // A link to a machine that has lost power ends only by its timeout.
    federation_.run_for(1000 * federation_.plan().region_timeout_ms);
    await([&] { return maps_agree(); }, "the maps differ, or a link is missing");
    if (!world_.verdict.failed()) searches_.demand_answer();
    if (!world_.verdict.failed()) mover_.demand_move();
    if (!world_.verdict.failed()) broadcasts_.demand_delivery();
    Result result;
    clients_.judge(result);
    for (const Site& site : federation_.sites()) result.records += site.committed().lsn.value();
    result.failure = world_.verdict.text();
    result.trace_hash = world_.trace.hash();
    result.virtual_us = world_.now_us();
    result.events = world_.queue.executed();
    result.met = federation_.met();
    return result;
  }

 private:
  struct Step {
    size_t site;
    Words words;
  };
  // Repeats each step until it gets OK.
  struct Operator {
    RequestLine& line;
    std::deque<Step> steps;
  };

  std::string any_address(size_t site) {
    return address_of(federation_.site(site).any_node(world_.random).id());
  }

  // Each call lists the founders in another order, and so asks for other slots.
  void add_steps(std::deque<Step>& steps, bool detaches) {
    const size_t sites = federation_.sites().size(), first = world_.random.below(founders_);
    for (size_t site = 0; detaches && site < sites; ++site)
      steps.push_back({site, {"SHARD", "DETACH"}});
    steps.push_back({world_.random.below(founders_), {"SHARD", "CREATE"}});
    const size_t listed = detaches ? sites : founders_;  // by then any may have slots
    for (size_t i = 0; i < listed; ++i)
      steps.back().words.push_back(any_address((first + i) % listed));
    for (size_t site = listed; site < sites; ++site)
      steps.push_back({world_.random.below(site), {"SHARD", "ADD", any_address(site)}});
  }

  void operate(Operator& who) {
    if (healed_ || who.steps.empty()) return;
    const Step& step = who.steps.front();
    has_detached_ |= step.words[1] == "DETACH";
    who.line.open(federation_.site(step.site).any_node(world_.random).id());
    who.line.ask(step.words, [this, &who](const resp::Reply* reply) {
      const std::string text = reply_text(reply);
      const bool unreachable = text.starts_with("-ERR no link") || text.ends_with("write its log");
      // A command that was given up may still run, so after a DETACH any other can fail.
      if (fate_of(reply) == Fate::kFailed && !unreachable && !has_detached_ && !is_done(text))
        world_.fail("SHARD ", who.steps.front().words[1], " gets ", text);
      if (text.ends_with("to finish it")) federation_.count("interrupted SHARD command");
      if (is_done(text)) {
        federation_.count("SHARD " + who.steps.front().words[1]);
        who.steps.pop_front();
      }
      const bool lets_slots_move = !who.steps.empty() && who.steps.front().site == 0 &&
                                   who.steps.front().words[1] == "DETACH";
      world_.queue.after(world_.random.between(0, lets_slots_move ? 3'000'000 : 50'000),
                         [this, &who] { operate(who); });
    });
  }

  void strike_and_heal() {
    for (const char* name :
         {"interrupted SHARD command", "SHARD ADD", "SHARD DETACH", "redirection"})
      federation_.count(name, 0);
    await([&] { return std::ranges::all_of(federation_.sites(), &Site::leader); },
          "a cluster has no leader");
    if (world_.random.one_in(3)) clients_.add_user();
    for (int64_t left = world_.random.between(1, 2); left > 0; --left) {
      operators_.push_back({federation_.connect(endpoint_of(0, 1), /*patience_us=*/5'000'000), {}});
      Operator& who = operators_.back();
      add_steps(who.steps, /*detaches=*/false);
      while (operators_.size() == 1 && world_.random.one_in(3))
        add_steps(who.steps, /*detaches=*/true);
      world_.queue.after(begin_us_ + world_.random.between(0, 30'000),
                         [this, &who] { operate(who); });
    }
    clients_.start();
    if (world_.parameters.seed % 3 != 0) searches_.start();
    broadcasts_.start();
    load_.start();
    mover_.start();
    events_.start();
    nemesis_.start();
    federation_.run_until([&] { return !none_is_stopped(); },
                          begin_us_ + world_.parameters.duration_us);
    nemesis_.heal();
    healed_ = true;
    load_.stop();
    mover_.stop();
    events_.finish();
  }

  void finish_deployment() {
    std::deque<Step> steps;
    add_steps(steps, has_detached_);
    for (const Step& step : steps) {
      const auto reply = federation_.insist(federation_.site(step.site), step.words);
      const std::string text = reply_text(reply.has_value() ? &*reply : nullptr);
      if (!is_done(text))
        return world_.fail("healed, and still SHARD ", step.words[1], " gets ", text);
    }
  }

  void await(const std::function<bool()>& condition, std::string_view otherwise) {
    if (federation_.run_until([&] { return none_is_stopped() && condition(); },
                              world_.parameters.heal_us))
      return;
    world_.fail("without faults, ", otherwise);
  }

  // A restored shard is stopped without a record, so the logs do not show it.
  bool none_is_stopped() {
    for (const Site& site : federation_.sites()) {
      for (const auto& machine : site.nodes()) {
        const storage::ShardMap* const map = shard_map_at(*machine);
        if (map != nullptr && map->stopped())
          world_.fail("node ", machine->id(), " takes its shard for stopped");
      }
    }
    return !world_.verdict.failed();
  }

  RandomLoad::Aim draw_aim() {
    const size_t tag = world_.random.below(kTags);
    const Site* const owner = owners_.owner_of(slot_of_tag(tag));
    return {owner != nullptr ? owner : &federation_.site(0), base::concat("{", tag, "}")};
  }

  bool knows(SimulatedNode& machine, const Site& other) {
    const storage::ShardMap* const map = shard_map_at(machine);
    const storage::ShardMap* const theirs =
        other.leader() != nullptr ? shard_map_at(*other.leader()) : nullptr;
    if (map == nullptr || theirs == nullptr || map->deployment != theirs->deployment) return false;
    const storage::ShardId& id = theirs->shards[theirs->self].id;
    const std::optional<uint16_t> index = map->index_of(id);
    if (!index.has_value() || map->slots_of(*index) != theirs->slots_of(theirs->self)) return false;
    if (*index == map->self) return true;
    server::ShardLeader* const leader = server::shards_of(*machine.node()).leader();
    return map->shards[*index].leader_address() == address_of(other.leader()->id()) &&
           (leader == nullptr || leader->links().to_shard(id, map->deployment) != nullptr);
  }

  bool maps_agree() {
    for (const Site& site : federation_.sites()) {
      for (const auto& machine : site.nodes()) {
        const auto is_known = [&](const Site& other) { return knows(*machine, other); };
        if (!std::ranges::all_of(federation_.sites(), is_known)) return false;
      }
    }
    return true;
  }

  Federation federation_;
  World& world_ = federation_.world();
  // The other sites are added.
  const size_t founders_ = 2 + world_.random.below(federation_.sites().size() - 1);
  const int64_t begin_us_ =
      world_.random.one_in(2)
          ? 0
          : world_.random.between(0, 1'000'000);  // of the operators, after the faults
  RegionNemesis nemesis_{federation_};
  ClusterEvents events_{federation_};
  OwnershipChecker owners_{federation_};
  SlotMover mover_{federation_, owners_};
  RandomLoad load_{federation_, [this] { return draw_aim(); }};
  SlotClients clients_{federation_};
  SearchClients searches_{federation_};
  BroadcastClients broadcasts_{federation_};
  std::deque<Operator> operators_;
  bool has_detached_ = false, healed_ = false;
};

}  // namespace

Result simulate_shards(uint64_t seed, bool print) { return ShardSimulation(seed, print).run(); }

}  // namespace kvorum::simulation
