#include "tests/simulation/regions/region_operator.h"

#include <algorithm>
#include <array>
#include <utility>

namespace kvorum::simulation {

namespace {

constexpr int64_t kOperatorLookUs = 300'000;

}  // namespace

RegionOperator::RegionOperator(Federation& federation)
    : federation_(federation),
      world_(federation.world()),
      plan_(federation.plan()),
      random_(world_.random.next()),
      joined_(plan_.sites.size(), false) {
  joined_[0] = true;
}

void RegionOperator::demand(const Words& words) {
  const auto reply = federation_.insist(federation_.site(0), words);
  const std::string text = reply_text(reply.has_value() ? &*reply : nullptr);
  if (text != "OK") world_.fail(words[0], " ", words[1], " is answered with ", text);
}

void RegionOperator::tell(const SimulatedNode& node, const Words& words) {
  RequestLine& line = federation_.connect(node.id(), /*patience_us=*/3'000'000);
  line.ask(words, [this, &line, name = words[0] + " " + words[1]](const resp::Reply* reply) {
    if (fate_of(reply) == Fate::kDone) federation_.count(name);
    line.close();
  });
}

void RegionOperator::create() { demand({"REGION", "CREATE"}); }

void RegionOperator::join(const std::vector<size_t>& sites) {
  for (const size_t index : sites) federation_.site(index).start();
  for (const size_t index : sites) {
    Site& site = federation_.site(index);
    const auto is_known = [&] {
      return site.log().member() &&
             std::all_of(federation_.sites().begin(), federation_.sites().end(), [&](Site& each) {
               const storage::RegionId id = site.log().table().self;
               return each.leaves || !each.log().member() || each.log().has()[id].value() != 0;
             });
    };
    if (!federation_.run_until(is_known, plan_.world.heal_us)) {
      return world_.fail("region ", site.name(), " does not join");
    }
  }
  for (const size_t index : sites) forget_primary(federation_.site(index));
}

// The link over which it has joined is not one of the topology.
void RegionOperator::forget_primary(const Site& site) {
  joined_[site.index()] = true;
  for (const auto& node : site.nodes()) tell(*node, site.address_update());
}

void RegionOperator::share() {
  if (plan_.layout == Layout::kLeaderless) demand({"REGION", "SHARE", "ALL"});
  for (int database = 0; plan_.layout == Layout::kShared && database <= kLedgerDatabase;
       ++database) {
    demand({"REGION", "SHARE", std::to_string(database)});
  }
}

void RegionOperator::tidy_sources() {
  for (Site& site : federation_.sites()) {
    if (site.leaves || !site.started()) continue;
    for (const Site& other : federation_.sites()) {
      if (other.leaves || !other.started()) site.unlisted.insert(other.index());
    }
    for (const auto& node : site.nodes()) {
      std::optional<resp::Reply> reply;
      for (int attempt = 0; attempt < 100 && (!reply.has_value() || reply->text != "OK");
           ++attempt) {
        if (attempt > 0) federation_.run_for(kOperatorLookUs);
        RequestLine& line = federation_.connect(node->id(), /*patience_us=*/3'000'000);
        reply = federation_.ask(line, site.address_update());
        line.close();
      }
    }
  }
}

void RegionOperator::start() {
  for (const char* name : {"REGION HOME", "REGION SHARE", "REGION REMOVE", "join during faults"}) {
    federation_.count(name, 0);
  }
  started_us_ = world_.now_us();
  hands_over_ = plan_.hand_over_interval_us != 0;
  look_around();
  hand_over();
}

bool RegionOperator::is_removed(const Site& victim) const {
  return std::any_of(federation_.sites().begin(), federation_.sites().end(), [&](const Site& site) {
    const std::vector<storage::Region>& regions = site.log().table().regions;
    return !site.leaves && std::any_of(regions.begin(), regions.end(), [&](const auto& region) {
      return region.removed && region.name == victim.name();
    });
  });
}

bool RegionOperator::all_have_joined() const {
  return std::all_of(federation_.sites().begin(), federation_.sites().end(),
                     [&](const Site& site) { return joined_[site.index()] || is_removed(site); });
}

bool RegionOperator::finished() const {
  return all_have_joined() &&
         std::all_of(federation_.sites().begin(), federation_.sites().end(),
                     [&](const Site& site) { return !site.leaves || is_removed(site); });
}

void RegionOperator::look_around() {
  const int64_t passed_us = world_.now_us() - started_us_;
  for (Site& site : federation_.sites()) {
    if (!site.started() && passed_us >= plan_.sites[site.index()].joins_after_us) {
      // Its neighbours may come later, and cannot join while it has no path to the others.
      site.keeps_primary = plan_.topology == Topology::kRing;
      site.start();
    }
    if (!joined_[site.index()] && site.log().member()) {
      federation_.count("join during faults");
      forget_primary(site);
    }
    if (site.leaves && passed_us >= plan_.removal_after_us && !is_removed(site)) remove(site);
  }
  for (Site& site : federation_.sites()) {
    if (all_have_joined() && std::exchange(site.keeps_primary, false)) forget_primary(site);
  }
  if (!finished()) world_.queue.after(kOperatorLookUs, [this] { look_around(); });
}

void RegionOperator::remove(Site& victim) {
  // Joiners know only the first region, and a ring needs them for its path.
  const bool joins_first = victim.index() == 0 || plan_.topology == Topology::kRing;
  if (joins_first && !all_have_joined()) return;
  Site& asked = federation_.site(random_.below(plan_.sites.size()));
  if (asked.leaves || !asked.log().member()) return;
  if (asked.log().table().find(victim.name()) == nullptr) return;
  // One that has no copy yet would ask again, and be admitted with another id.
  const bool asks_to_join = victim.log().table().self == storage::kNoRegion;
  if (plan_.victims_are_lost || asks_to_join) federation_.isolate(victim, Federation::kForEver);
  tell(asked.any_node(random_), {"REGION", "REMOVE", victim.name()});
}

void RegionOperator::hand_over() {
  if (!hands_over_) return;
  world_.queue.after(random_.between(1, 2 * plan_.hand_over_interval_us), [this] { hand_over(); });
  const size_t database = random_.below(kLaterSharedDatabase + 1);
  const Site& target = federation_.site(random_.below(plan_.sites.size()));
  Site* home = federation_.find(target.log().table().homes[database]);
  if (home == nullptr) return;
  const SimulatedNode& node = home->any_node(random_);
  const bool stays = std::find(kHomeDatabases.begin(), kHomeDatabases.end(),
                               static_cast<int>(database)) != kHomeDatabases.end();
  if (!stays && random_.one_in(database == kLaterSharedDatabase ? 2 : 6)) {
    return tell(node, {"REGION", "SHARE", std::to_string(database)});
  }
  const bool all = all_have_joined() && random_.one_in(4);
  tell(node, {"REGION", "HOME", all ? "ALL" : std::to_string(database), target.name()});
}

}  // namespace kvorum::simulation
