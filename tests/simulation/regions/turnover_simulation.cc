#include "tests/simulation/regions/turnover_simulation.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/regions/core/regions.h"
#include "tests/simulation/regions/region_operator.h"

namespace kvorum::simulation {

namespace {

constexpr int kTurnoverSteps = 12;
// Links time out, and region-auto-remove refuses writes for a moment.
constexpr int64_t kLongestOutageUs = 8'000'000;
// Of the set that clients write. A node that went by a wrong clock would drop its elements.
constexpr int64_t kLifeOfSetS = 3600;

RegionPlan draw_turnover_plan(uint64_t seed) {
  Random random(Random(seed ^ 0x7475726e6f766572u).next());
  RegionPlan plan;
  plan.world.seed = seed;
  plan.world.nodes = 1;
  plan.world.write_timeout_ms = 700;
  plan.layout = Layout::kLeaderless;
  plan.sites.resize(kMostSites);
  for (SitePlan& site : plan.sites) site.distance_us = random.between(0, 20'000);
  plan.write_quorum.word = "majority";
  plan.read_quorum.word = random.one_in(4) ? "1" : "majority";
  plan.recent_bytes = random.one_in(2) ? 1 << 10 : 16 << 20;
  return plan;
}

class TurnoverSimulation {
 public:
  TurnoverSimulation(uint64_t seed, bool print) : federation_(draw_turnover_plan(seed), print) {}

  Result run() {
    form();
    for (int step = 0; step < kTurnoverSteps && !world_.verdict.failed(); ++step) {
      take_step();
      federation_.run_for(random_.between(300'000, removes_by_itself_ ? 3'000'000 : 1'500'000));
      serve();
    }
    if (!world_.verdict.failed()) mend();
    if (!world_.verdict.failed()) demand_all_writes();
    Result result;
    result.failure = world_.verdict.text();
    result.trace_hash = world_.trace.hash();
    result.virtual_us = world_.now_us();
    result.events = world_.queue.executed();
    result.operations = elements_;
    result.acknowledged = written_.size();
    result.met = federation_.met();
    return result;
  }

 private:
  using Files = std::map<std::string, std::string>;
  struct Machine {
    Site* site = nullptr;
    SimulatedNode* node = nullptr;
    std::vector<std::string> join = {};  // its option region-join
    Files copy = {};                     // of its directory, as it was earlier
    bool full = false, on_copy = false;
  };
  struct Step {
    std::string_view name;
    bool (TurnoverSimulation::*take)(Machine&);  // false: it makes no sense now
  };
  static const std::array<Step, 12> kSteps;

  void form() {
    for (const Step& step : kSteps) federation_.count(step.name, 0);
    for (Site& site : federation_.sites()) {
      Machine& machine = machines_[site.index()] = {&site, site.nodes().front().get()};
      if (site.index() > 0) machine.join = {address_of(endpoint_of(0, 1))};
      site.adjust = [this, &machine](server::Options& options) {
        options.region_join = machine.join;
        options.region_auto_remove = removes_by_itself_;
        options.region_backlog_limit = removes_by_itself_ ? 4 << 10 : 0;
      };
    }
    federation_.site(0).start();
    operator_.create();
    operator_.share();
    const size_t count = 3 + random_.below(3);
    for (size_t i = 1; i < count; ++i) operator_.join({i});
    federation_.run_for(500'000);
    // The checkers of the logs cannot follow a disk that is replaced.
    for (Site& site : federation_.sites()) {
      site.log().stop_judging();
      site.stop_following();
    }
    insist(machines_.front(), {"SADD written first", base::concat("EXPIRE written ", kLifeOfSetS)});
    set_ends_us_ = world_.now_us() + 1'000'000 * kLifeOfSetS;
    federation_.run_for(1'500'000);  // until all have compared their clocks
  }

  // --- What the operator sees.

  [[nodiscard]] static server::RegionFigures figures_of(const Machine& machine) {
    return machine.site->figures().value_or(server::RegionFigures());
  }

  [[nodiscard]] static bool is_sound(const Machine& machine) {
    return !machine.full && !machine.on_copy && figures_of(machine).state == "member";
  }

  // The sound members that no other sound member has removed.
  [[nodiscard]] std::vector<Machine*> healthy() {
    std::vector<Machine*> found;
    for (Machine& machine : machines_) {
      const uint16_t id = figures_of(machine).id;
      const auto has_removed = [id](const Machine& other) {
        if (!is_sound(other)) return false;
        const storage::Region* region = table_of(other).find(storage::RegionId{id});
        return region != nullptr && region->removed;
      };
      if (is_sound(machine) && std::ranges::none_of(machines_, has_removed)) {
        found.push_back(&machine);
      }
    }
    return found;
  }

  [[nodiscard]] static const storage::RegionTable& table_of(const Machine& machine) {
    return *server::regions_of(*machine.node->node()).table();
  }

  [[nodiscard]] Machine& observer() {
    const std::vector<Machine*> all = healthy();
    if (!all.empty()) return *all.front();
    world_.fail("no healthy node is left");
    return machines_.front();
  }

  // "member", "joining", or empty.
  [[nodiscard]] std::string standing_of(const Machine& machine) {
    if (&machine == &observer()) return "member";
    for (const server::OtherRegionFigures& other : figures_of(observer()).others) {
      if (other.name == machine.site->name() && other.state != "removed") return other.state;
    }
    return {};
  }

  // It is healthy, and the others are a majority of the members without it.
  [[nodiscard]] bool can_spare(const Machine& machine, bool is_removed = false) {
    const std::vector<Machine*> all = healthy();
    const auto members = std::ranges::count_if(
        machines_, [this](const Machine& each) { return standing_of(each) == "member"; });
    return std::ranges::count(all, &machine) == 1 && all.size() > 2 &&
           std::ssize(all) - 1 > (members - (is_removed ? 1 : 0)) / 2;
  }

  // The reply to the last one.
  std::string ask(const Machine& machine, const std::vector<std::string>& commands) {
    RequestLine& line = federation_.connect(machine.node->id(), /*patience_us=*/3'000'000);
    for (size_t i = 0; i + 1 < commands.size(); ++i) line.ask(words_of(commands[i]));
    const std::optional<resp::Reply> reply = federation_.ask(line, words_of(commands.back()));
    line.close();
    return reply_text(reply.has_value() ? &*reply : nullptr);
  }

  static bool is_answer(std::string_view reply) { return reply != "closed" && reply[0] != '-'; }

  std::string insist(const Machine& machine, const std::vector<std::string>& commands) {
    const int64_t end_us = world_.now_us() + kLongestOutageUs;
    std::string reply = ask(machine, commands);
    while (!is_answer(reply) && world_.now_us() < end_us && !world_.verdict.failed()) {
      federation_.run_for(200'000);
      reply = ask(machine, commands);
    }
    if (!is_answer(reply)) {
      world_.fail("the healthy node ", machine.site->name(), " answers ", commands.back(), " with ",
                  reply, ", after: ", story_);
    }
    return reply;
  }

  // --- Steps.

  void take_step() {
    size_t drawn = 0;
    for (int attempt = 0; attempt < 400; ++attempt) {
      // Several machines are tried, or steps that are seldom possible would be rare.
      if (attempt % 8 == 0) drawn = random_.below(kSteps.size());
      const Step& step = kSteps[drawn];
      Machine& machine = machines_[random_.below(machines_.size())];
      if (!(this->*step.take)(machine)) continue;
      world_.print("step: ", step.name, ", at ", machine.site->name());
      story_ += base::concat(step.name, " ", machine.site->name(), "; ");
      return federation_.count(step.name);
    }
  }

  static void restart_on(Machine& machine, const Files& files) {
    machine.node->crash();
    machine.node->wipe();
    for (const auto& [name, bytes] : files) machine.node->disk().set_contents(name, bytes);
    machine.full = false;
    machine.on_copy = !files.empty();
    machine.node->start();
  }

  bool crash(Machine& machine) {
    if (!can_spare(machine)) return false;
    machine.node->power_cut();
    return true;
  }

  bool restart(Machine& machine) {
    if (standing_of(machine).empty() || is_sound(machine)) return false;
    if (std::exchange(machine.full, false)) machine.node->free_disk();
    if (!machine.on_copy || random_.one_in(2)) machine.node->crash();
    machine.node->start();
    return true;
  }

  bool wipe(Machine& machine) {
    if (!can_spare(machine)) return false;
    machine.copy.clear();
    restart_on(machine, {});
    return true;
  }

  bool take_copy(Machine& machine) {
    if (!is_sound(machine) || !machine.copy.empty()) return false;
    storage::SimulatedDisk& disk = machine.node->disk();
    for (const std::string& name : disk.list("data").value_or(std::vector<std::string>())) {
      machine.copy["data/" + name] = disk.contents("data/" + name);
    }
    return true;
  }

  bool go_back(Machine& machine) {
    if (machine.copy.empty() || !can_spare(machine)) return false;
    restart_on(machine, machine.copy);
    return true;
  }

  // For a while the only ones that have its lost records are away, and one that lacks them is back.
  bool go_back_unwitnessed(Machine& machine) {
    Machine& late = machines_[random_.below(machines_.size())];
    if (removes_by_itself_ || &late == &machine || !can_spare(machine) || !can_spare(late)) {
      return false;
    }
    late.node->crash();
    machine.copy.clear();
    take_copy(machine);
    serve();
    const int64_t until_us = world_.now_us() + 4'000'000;
    for (const Machine& other : machines_) {
      if (&other == &machine || &other == &late) continue;
      for (const Machine* side : {&machine, &late}) {
        federation_.cut(*other.site, *side->site, until_us);
        federation_.cut(*side->site, *other.site, until_us);
      }
    }
    restart_on(machine, machine.copy);
    late.node->start();
    federation_.run_for(2'000'000);
    for (const Machine* each : {&machine, &late}) try_to_use(*each);
    federation_.run_for(until_us - world_.now_us());
    return true;
  }

  bool fill_disk(Machine& machine) {
    if (removes_by_itself_ || !can_spare(machine)) return false;
    const std::string element = new_element();
    federation_.isolate(*machine.site, Federation::kForEver);
    const std::string reply = ask(machine, {"CLIENT REGIONS 1 1", "SADD written " + element});
    machine.node->crash();
    machine.node->fill_disk(0);
    machine.full = true;
    machine.node->start();
    federation_.end_cuts(Federation::kForEver);
    if (!is_answer(reply)) return true;
    const int64_t end_us = world_.now_us() + kLongestOutageUs;
    while (insist(observer(), {"SISMEMBER written " + element}) != "1" &&
           !world_.verdict.failed()) {
      if (world_.now_us() > end_us) world_.fail("a node with a full disk keeps its backlog");
      federation_.run_for(200'000);
    }
    return true;
  }

  // The node is lost right after its client's retry.
  bool lose_after_retry(Machine& machine) {
    if (!can_spare(machine)) return false;
    const std::string element = new_element();
    federation_.isolate(*machine.site, Federation::kForEver);
    const std::vector<std::string> write = {"CLIENT REGIONS 1 majority", "MULTI", "ONCE " + element,
                                            "SADD written " + element, "EXEC"};
    if (is_answer(ask(machine, write)) || is_answer(ask(machine, write))) written_.insert(element);
    machine.copy.clear();
    restart_on(machine, {});
    federation_.end_cuts(Federation::kForEver);
    return true;
  }

  // Always at the same machine: with two wrong clocks nobody knows the time.
  bool set_wrong_clock(Machine& machine) {
    constexpr int64_t kHourUs = 3'600'000'000;
    if (wrong_clock_ != nullptr && wrong_clock_ != &machine) return false;
    wrong_clock_ = &machine;
    machine.site->set_clocks(random_.pick(std::array{2 * kHourUs, -2 * kHourUs, 9000 * kHourUs}));
    if (random_.one_in(2) || !can_spare(machine)) return true;
    federation_.isolate(*machine.site, Federation::kForEver);
    machine.node->crash();
    machine.node->start();
    federation_.run_for(random_.between(100'000, 3'000'000));
    ask(machine, {"CLIENT REGIONS 1 1", "ONCE " + new_element() + " SADD written unconfirmed"});
    federation_.end_cuts(Federation::kForEver);
    return true;
  }

  bool add(Machine& machine) {
    if (!standing_of(machine).empty()) return false;
    const std::string primary = figures_of(observer()).primary;
    for (const Machine& each : machines_) {
      if (each.site->name() == primary) machine.join = {address_of(each.node->id())};
    }
    machine.copy.clear();
    restart_on(machine, {});
    return true;
  }

  bool add_and_crash(Machine& machine) {
    if (!random_.one_in(8) || !add(machine)) return false;
    federation_.run_until([&] { return !standing_of(machine).empty(); }, 1'000'000);
    if (standing_of(machine) != "member") machine.node->crash();
    return true;
  }

  bool remove(Machine& machine) {
    const std::vector<Machine*> all = healthy();
    const bool is_healthy = std::ranges::count(all, &machine) > 0;
    if (is_healthy ? !can_spare(machine, /*is_removed=*/true) : standing_of(machine).empty()) {
      return false;
    }
    const Machine* asked = random_.pick(all);
    if (asked == &machine) return false;
    ask(*asked, {"REGION REMOVE " + machine.site->name()});
    return true;
  }

  // --- Clients.

  std::string new_element() { return base::concat("<", ++elements_, ">"); }

  void judge_read(const Machine& machine, const std::string& reply, std::string_view when) {
    for (const std::string& element : written_) {
      if (reply.find(element) != std::string::npos) continue;
      return world_.fail("node ", machine.site->name(), " does not show the acknowledged ", element,
                         " ", when, ", after: ", story_);
    }
  }

  void try_to_use(const Machine& machine, bool must_serve = false) {
    const auto request = [&](const std::string& command) {
      return must_serve ? insist(machine, {command}) : ask(machine, {command});
    };
    const std::string element = new_element();
    if (is_answer(request("SADD written " + element))) written_.insert(element);
    const std::string reply = request("SMEMBERS written");
    if (is_answer(reply) && federation_.plan().read_quorum.word == "majority") {
      judge_read(machine, reply, "to a majority read");
    }
  }

  void serve() {
    for (Machine& machine : machines_) {
      if (machine.node->node() == nullptr || world_.verdict.failed()) continue;
      // A node that is not sure of its clock may refuse, but counts for the others' quorums.
      try_to_use(machine, &machine != wrong_clock_ && std::ranges::count(healthy(), &machine) > 0);
    }
  }

  // --- The end.

  // As docs/operate/regions.md says: remove what is broken, and let it join anew.
  void mend() {
    if (wrong_clock_ != nullptr) std::exchange(wrong_clock_, nullptr)->site->set_clocks(0);
    for (Machine& machine : machines_) {
      if (std::exchange(machine.full, false)) machine.node->free_disk();
      if (!standing_of(machine).empty()) machine.node->start();
    }
    federation_.run_for(3'000'000);
    const std::vector<Machine*> kept = healthy();
    std::vector<Machine*> replaced;
    for (Machine& machine : machines_) {
      if (std::ranges::count(kept, &machine) > 0) continue;
      machine.node->crash();
      replaced.push_back(&machine);
    }
    federation_.run_for(300'000);
    for (const Machine* each : replaced) ask(observer(), {"REGION REMOVE " + each->site->name()});
    await_members(kept.size());
    if (!replaced.empty() && add(*replaced.front())) await_members(kept.size() + 1);
  }

  void await_members(size_t count) {
    const auto agree = [&] {
      const std::vector<Machine*> all = healthy();
      return all.size() == count && std::ranges::all_of(all, [count](const Machine* each) {
               const std::vector<server::OtherRegionFigures> others = figures_of(*each).others;
               return others.size() + 1 == count && std::ranges::all_of(others, [](auto& other) {
                        return other.state == "member" && other.link == "up";
                      });
             });
    };
    if (federation_.run_until(agree, world_.parameters.heal_us, /*poll_us=*/200'000)) return;
    world_.fail("mended, and still there are not ", count, " linked members, after: ", story_);
  }

  void demand_all_writes() {
    serve();
    for (const Machine* machine : healthy()) {
      judge_read(*machine, insist(*machine, {"CLIENT REGIONS all 1", "SMEMBERS written"}),
                 "in the end");
      const std::string ttl = insist(*machine, {"TTL written"});
      const int64_t left_s = (set_ends_us_ - world_.now_us()) / 1'000'000;
      if (std::abs(base::parse_integer<int64_t>(ttl).value_or(0) - left_s) <= 2) continue;
      world_.fail("node ", machine->site->name(), " gives the set ", ttl, " s to live, not ",
                  left_s, ", after: ", story_);
    }
  }

  Federation federation_;
  World& world_ = federation_.world();
  Random random_{world_.random.next()};
  RegionOperator operator_{federation_};
  const bool removes_by_itself_ = random_.one_in(4);
  std::array<Machine, kMostSites> machines_;
  Machine* wrong_clock_ = nullptr;
  int64_t set_ends_us_ = 0;        // true time
  std::set<std::string> written_;  // acknowledged by a majority
  uint64_t elements_ = 0;
  std::string story_;
};

const std::array<TurnoverSimulation::Step, 12> TurnoverSimulation::kSteps = {{
    {"leaderless: crash", &TurnoverSimulation::crash},
    {"leaderless: restart", &TurnoverSimulation::restart},
    {"leaderless: wipe", &TurnoverSimulation::wipe},
    {"leaderless: copy a disk", &TurnoverSimulation::take_copy},
    {"leaderless: start on an old copy", &TurnoverSimulation::go_back},
    {"leaderless: start on an old copy in a cut", &TurnoverSimulation::go_back_unwitnessed},
    {"leaderless: start on a full disk", &TurnoverSimulation::fill_disk},
    {"leaderless: wipe after a retry", &TurnoverSimulation::lose_after_retry},
    {"leaderless: wrong clock", &TurnoverSimulation::set_wrong_clock},
    {"leaderless: add", &TurnoverSimulation::add},
    {"leaderless: add and crash", &TurnoverSimulation::add_and_crash},
    {"leaderless: remove", &TurnoverSimulation::remove},
}};

}  // namespace

Result simulate_turnover(uint64_t seed, bool print) {
  return TurnoverSimulation(seed, print).run();
}

}  // namespace kvorum::simulation
