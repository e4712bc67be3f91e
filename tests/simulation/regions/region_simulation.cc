#include "tests/simulation/regions/region_simulation.h"

#include <algorithm>
#include <deque>
#include <vector>

#include "tests/simulation/regions/agreement.h"
#include "tests/simulation/regions/cache_phase.h"
#include "tests/simulation/regions/ledger_client.h"
#include "tests/simulation/regions/lifetime_client.h"
#include "tests/simulation/regions/random_load.h"
#include "tests/simulation/regions/region_nemesis.h"
#include "tests/simulation/regions/region_operator.h"
#include "tests/simulation/regions/retry_client.h"
#include "tests/simulation/regions/turnover_simulation.h"

namespace kvorum::simulation {

namespace {

constexpr int kLedgerClients = 3;

class RegionSimulation {
 public:
  RegionSimulation(uint64_t seed, bool print) : federation_(RegionPlan::draw(seed), print) {}

  Result run() {
    print_plan();
    set_up();
    if (!world_.verdict.failed()) strike_and_heal();
    if (!world_.verdict.failed()) operator_.tidy_sources();
    if (!world_.verdict.failed()) demand_writes();
    if (!world_.verdict.failed()) demand_agreement(federation_);
    if (!world_.verdict.failed()) judge_ledger();
    if (!world_.verdict.failed()) cache_phase_.run();
    return result();
  }

 private:
  void print_plan() {
    world_.print("topology ", static_cast<int>(plan_.topology), " (hub ", plan_.hub, "), layout ",
                 static_cast<int>(plan_.layout), ", R ", plan_.read_quorum.word, ", W ",
                 plan_.write_quorum.word, ", timeout ", plan_.region_timeout_ms, " ms");
    for (const Site& site : federation_.sites()) {
      const SitePlan& drawn = plan_.sites[site.index()];
      world_.print("region ", site.name(), ": ", drawn.nodes, " nodes from ",
                   site.nodes().front()->id(), " on, history ", drawn.history_bytes,
                   " bytes, joins after ", drawn.joins_after_us, " us",
                   drawn.victim ? ", will be removed" : "");
    }
  }

  // The first cluster is in use when it becomes a region, and when the others join.
  void set_up() {
    federation_.site(0).start();
    load_.start();
    federation_.run_for(world_.random.between(0, 700'000));
    operator_.create();
    const bool shares_first = world_.random.one_in(2);
    if (shares_first) operator_.share();
    std::vector<size_t> joiners;
    for (size_t i = 1; i < plan_.sites.size(); ++i) {
      if (plan_.sites[i].joins_after_us == 0) joiners.push_back(i);
    }
    operator_.join(joiners);
    if (!shares_first) operator_.share();
    // Quorums count the regions that the answering one knows.
    const auto all_know_all = [&] {
      return std::all_of(federation_.sites().begin(), federation_.sites().end(), [&](Site& site) {
        return !site.started() || site.log().table().regions.size() == joiners.size() + 1;
      });
    };
    if (!federation_.run_until(all_know_all, plan_.world.heal_us)) {
      world_.fail("a region does not hear of all others");
    }
  }

  void strike_and_heal() {
    for (int i = 0; i < kLedgerClients; ++i) clients_.emplace_back(federation_, ledger_).start();
    lifetimes_.start();
    operator_.start();
    retries_.start();
    nemesis_.start();
    federation_.run_for(plan_.world.duration_us);
    nemesis_.heal();
    operator_.stop_handing_over();
    // The merges after the last cut meet writes too.
    federation_.run_for(world_.random.between(0, 1'500'000));
    load_.stop();
    retries_.stop();
    lifetimes_.stop();
    for (LedgerClient& client : clients_) client.stop();
    const auto calm = [this] {
      return operator_.finished() && load_.idle() && lifetimes_.idle() &&
             std::all_of(clients_.begin(), clients_.end(), [](auto& each) { return each.idle(); });
    };
    if (!federation_.run_until(calm, plan_.world.heal_us)) {
      world_.fail("healed, and still a region has not joined, or cannot be removed", states());
    }
  }

  std::string states() {
    std::string text;
    for (const Site& site : federation_.sites()) {
      const server::RegionFigures figures = site.figures().value_or(server::RegionFigures());
      text += base::concat("; ", site.name(), ": ", figures.state);
      for (const std::string& alarm : figures.alarms) text += base::concat(" (", alarm, ")");
    }
    return text;
  }

  // Every region that stays serves again: it writes a shared database, or reads a foreign one.
  void demand_writes() {
    for (Site& site : federation_.sites()) {
      if (site.leaves) continue;
      const bool shared = site.log().table().is_shared(0);
      const auto reply = federation_.insist(site, words_of(shared ? "SET probe 1" : "GET probe"));
      const resp::Reply* got = reply.has_value() ? &*reply : nullptr;
      if (fate_of(got) == Fate::kDone) continue;
      world_.fail("healed, and still region ", site.name(), " answers ", reply_text(got));
    }
  }

  void judge_ledger() {
    for (const Site& site : federation_.sites()) {
      if (site.leaves) continue;
      const SharedKeys keys = shared_keys_of(site.log().contents()[kLedgerDatabase]);
      std::string error = ledger_.judge(keys);
      if (error.empty()) error = lifetimes_.judge(keys);
      if (!error.empty()) world_.fail("in region ", site.name(), " ", error);
    }
  }

  Result result() {
    Result result;
    for (const Site& site : federation_.sites()) {
      federation_.count("long merge", site.log().long_merges());
      federation_.count("contents compared with the replay", site.log().comparisons());
      result.records += site.committed().lsn.value();
    }
    for (const char* name : {"conflict: refused", "conflict: overwritten", "conflict: required"}) {
      federation_.count(name, 0);
    }
    result.failure = world_.verdict.text();
    result.trace_hash = world_.trace.hash();
    result.virtual_us = world_.now_us();
    result.events = world_.queue.executed();
    result.operations = ledger_.operations + load_.commands();
    result.acknowledged = ledger_.acknowledged;
    result.met = federation_.met();
    return result;
  }

  Federation federation_;
  World& world_ = federation_.world();
  const RegionPlan& plan_ = federation_.plan();
  RegionOperator operator_{federation_};
  RegionNemesis nemesis_{federation_};
  RandomLoad load_{federation_};
  CachePhase cache_phase_{federation_};
  RetryClient retries_{federation_};
  LifetimeClient lifetimes_{federation_};
  Ledger ledger_;
  std::deque<LedgerClient> clients_;
};

}  // namespace

Result simulate_regions(uint64_t seed, bool print) {
  if (seed % 4 == 0) return simulate_turnover(seed, print);
  return RegionSimulation(seed, print).run();
}

}  // namespace kvorum::simulation
