#include "tests/simulation/applications/application_simulation.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/cluster/core/cluster_of.h"
#include "tests/simulation/applications/application.h"
#include "tests/simulation/applications/episode_checker.h"
#include "tests/simulation/applications/episode_faults.h"
#include "tests/simulation/applications/patterns.h"

namespace kvorum::simulation::applications {

namespace {

constexpr std::string_view kNoFault = "no-fault", kTwoFaults = "two-faults";
constexpr std::string_view kAnyNode = "any-node", kAtLeader = "at-leader",
                           kStandalone = "standalone";
constexpr std::string_view kPlacements[] = {kAnyNode, kAtLeader, kStandalone};
constexpr std::string_view kWitness = "witness", kNoWitness = "no-witness";
// What the faults have to bring about in a campaign.
constexpr std::string_view kCallAtAbsentNode = "call at a node that is loading or cut off",
                           kInstalledSnapshot = "installed snapshot";

constexpr int64_t kPatienceUs = 30'000'000;
// How long late pushes are awaited. After a fault, pauses must end first.
constexpr int64_t kQuietUs = 150'000, kQuietAfterFaultUs = 1000 * kPauseMs + 500'000;

std::vector<std::string_view> fault_names() {
  std::vector<std::string_view> names = {kNoFault, kTwoFaults};
  for (const std::string_view name : kEpisodeFaults) names.push_back(name);
  return names;
}

// The focus, with drawn fault, placement and members. Patterns are drawn for each episode.
Focus draw_focus(Focus focus, Random& random) {
  const bool alone = random.one_in(20), at_leader = random.one_in(10), witness = random.one_in(4);
  const std::string_view fault = random.one_in(6)   ? kNoFault
                                 : random.one_in(4) ? kTwoFaults
                                                    : random.pick(kEpisodeFaults);
  if (focus.placement.empty()) {
    const bool needs_cluster =
        focus.members == kWitness || (!focus.faults.empty() && focus.faults[0] != kNoFault);
    focus.placement = alone && !needs_cluster ? kStandalone : at_leader ? kAtLeader : kAnyNode;
  }
  if (focus.members.empty()) focus.members = witness ? kWitness : kNoWitness;
  if (focus.faults.empty()) focus.faults.push_back(fault);
  if (focus.placement == kStandalone) {
    focus.faults.assign(1, kNoFault);
    focus.members = kNoWitness;
  }
  return focus;
}

Parameters draw_parameters(uint64_t seed, const Focus& focus, Random& random) {
  Parameters parameters;
  parameters.seed = seed;
  parameters.nodes = random.one_in(6) ? 5 : 3;
  if (focus.placement == kStandalone) parameters.nodes = 1;
  if (focus.members == kWitness) {
    for (int64_t left = random.between(1, parameters.nodes / 2); left > 0; --left)
      parameters.witnesses.insert(static_cast<uint32_t>(random.between(1, parameters.nodes)));
  }
  parameters.clients = 0;
  parameters.fault_interval_us = 0;
  parameters.latency_us = random.between(20, 200);
  parameters.jitter_us = random.between(10, parameters.latency_us);
  parameters.sync_us = random.one_in(2) ? random.between(1000, 8000) : random.between(50, 1000);
  parameters.soon_us = random.one_in(2) ? 1000 : 0;
  parameters.lease_based_reads = random.one_in(4);
  return parameters;
}

class ApplicationRun {
 public:
  ApplicationRun(uint64_t seed, bool print, const Focus& focus)
      : random_(Random(seed ^ 0x6170706c69u).next()),
        focus_(draw_focus(focus, random_)),
        simulation_(draw_parameters(seed, focus_, random_), print),
        world_(simulation_.world()) {
    // A campaign fails if one of these stays at 0.
    for (const std::string_view name : pattern_names()) {
      if (focus.pattern.empty()) result_.met[std::string(name)] = 0;
    }
    if (!focus.faults.empty() || focus.placement == kStandalone) return;
    for (const std::string_view name : fault_names()) result_.met[std::string(name)] = 0;
    if (!focus.pattern.empty() || !focus.placement.empty() || !focus.members.empty()) return;
    for (const std::string_view name : {kWitness, kCallAtAbsentNode, kInstalledSnapshot})
      result_.met[std::string(name)] = 0;
  }

  Result run() {
    const bool lists_all_nodes = !random_.one_in(4);
    const bool outruns =
        focus_.faults[0] == kTwoFaults || std::ranges::count(focus_.faults, kSnapshot) != 0;
    for (const auto& node : simulation_.nodes()) {
      node->configure = [lists_all_nodes, outruns](server::Options& options) {
        options.notify_keyspace_events = "Kg$l";
        options.client_scope = lists_all_nodes ? "cluster" : "node";
        if (outruns) options.backlog_size = 64 << 10;
      };
    }
    draw_distances();
    simulation_.start_nodes();
    if (await_whole("the cluster does not form")) simulation_.run_for(kQuietAfterFaultUs);
    // Episodes with other faults take several seconds each.
    const bool brief = std::ranges::all_of(focus_.faults, [](std::string_view fault) {
      return fault == kNoFault || fault == kHandOver || fault == kLinkReset;
    });
    const int episodes = brief ? 20 : 10;
    for (int number = 1; number <= episodes && await_whole("the nodes do not catch up"); ++number)
      run_episode(number);
    if (focus_.members == kWitness) ++result_.met[std::string(kWitness)];
    Result result = simulation_.judge();
    result.operations = result_.operations;
    result.undecided = result_.undecided;
    result.met = result_.met;
    return result;
  }

 private:
  Endpoint nodes() const { return static_cast<Endpoint>(world_.parameters.nodes); }
  Endpoint any_node() { return static_cast<Endpoint>(random_.between(1, nodes())); }

  // Clients are near every node, so they can overtake what the nodes tell each other.
  void draw_distances() {
    const int64_t longest_us = random_.one_in(3) ? 0 : random_.between(200, 4000);
    std::map<std::pair<Endpoint, Endpoint>, int64_t> distances;
    for (Endpoint one = 1; one <= nodes(); ++one) {
      for (Endpoint other = 1; other < one; ++other) {
        distances[{one, other}] = distances[{other, one}] = random_.between(0, longest_us);
      }
    }
    world_.network.set_distance([distances](Endpoint from, Endpoint to) {
      const auto found = distances.find({from, to});
      return found == distances.end() ? 0 : found->second;
    });
    commit_us_ = longest_us + world_.parameters.sync_us + 2 * world_.parameters.latency_us;
  }

  bool await(const std::function<bool()>& condition, const std::string& failure) {
    if (!simulation_.run_until(condition, kPatienceUs)) world_.fail(failure);
    return !world_.verdict.failed();
  }

  // All nodes vote, follow one leader, have all its records, and are linked to each other.
  bool is_whole() {
    SimulatedNode* leader = simulation_.leader();
    if (leader == nullptr || !cluster_of(*leader->node()).replica().settled()) return false;
    for (const auto& each : simulation_.nodes()) {
      if (!each->loaded() || each->needs_repair ||
          each->node()->log().applied() != leader->node()->log().last()) {
        return false;
      }
      server::Cluster& cluster = cluster_of(*each->node());
      for (Endpoint other = 1; other <= nodes(); ++other) {
        if (other == each->id()) continue;
        if (cluster.leader() != storage::NodeId{static_cast<uint16_t>(leader->id())} ||
            cluster.ready_link(storage::NodeId{static_cast<uint16_t>(other)}) == nullptr) {
          return false;
        }
      }
    }
    return true;
  }

  bool await_whole(const std::string& failure) {
    if (!simulation_.run_until([this] { return is_whole(); }, kPatienceUs))
      world_.fail(failure, simulation_.what_is_missing());
    return !world_.verdict.failed();
  }

  size_t connect(Application& application, Endpoint node) {
    const char* role = world_.parameters.witnesses.contains(node) ? ", witness"
                       : simulation_.node(node).leads()           ? ", leader"
                                                                  : ", follower";
    return application.connect(node, base::concat("node ", node, role));
  }

  // `leader` is the one from before the faults.
  void connect_all(Application& application, const std::vector<Seat>& seats, Endpoint leader,
                   Endpoint struck) {
    Endpoint previous = leader;
    for (const Seat& seat : seats) {
      std::vector<Endpoint> choices;
      for (Endpoint node = 1; node <= nodes(); ++node) {
        const bool fits = seat.node == Seat::Node::kLeader     ? node == leader
                          : seat.node == Seat::Node::kFollower ? node != leader
                          : seat.node == Seat::Node::kStruck   ? node == struck
                          : seat.node == Seat::Node::kSpared   ? node != struck
                          : seat.node == Seat::Node::kPrevious ? node == previous
                                                               : true;
        if (fits && !(seat.needs_data && world_.parameters.witnesses.contains(node)))
          choices.push_back(node);
      }
      previous = focus_.placement == kAtLeader || choices.empty() ? leader : random_.pick(choices);
      connect(application, previous);
    }
  }

  // The next episode expects an empty script cache.
  void flush_scripts() {
    Application operator_client(world_);
    connect(operator_client, simulation_.leader()->id());
    if (!await([&] { return operator_client.idle(); }, "a client cannot connect")) return;
    operator_client.send({0, {{"SCRIPT", "FLUSH"}}});
    await([&] { return operator_client.idle(); }, "SCRIPT FLUSH is not answered");
    simulation_.run_for(kQuietUs);
  }

  std::vector<std::string_view> draw_faults() {
    if (focus_.faults[0] == kNoFault || random_.one_in(3)) return {};
    if (focus_.faults[0] != kTwoFaults) return focus_.faults;
    // Most pairs matter only if the first fault still lasts when the second one comes.
    const std::string_view first = random_.one_in(3) ? kCutOff : random_.pick(kEpisodeFaults);
    return {first, random_.pick(kEpisodeFaults)};
  }

  // The first fault strikes among the first commands, and a second one with it or while it lasts.
  void schedule(EpisodeFaults& faults, const std::vector<std::string_view>& names, Endpoint leader,
                Endpoint struck) {
    int64_t delay_us = random_.between(0, (random_.one_in(2) ? 3 : 10) * commit_us_);
    Endpoint target = struck;
    for (const std::string_view name : names) {
      faults.strike_after(delay_us, name, target);
      delay_us += random_.between(0, random_.one_in(3) ? 10 * commit_us_ : 1'500'000);
      target = random_.one_in(2) ? leader : any_node();
    }
  }

  // Runs the plan and the faults, until both are over and the cluster is whole again.
  void play(Application& application, Plan& plan, const std::vector<std::string_view>& names,
            const std::string& title) {
    const Endpoint leader = simulation_.leader()->id();
    const bool hits_leader = !names.empty() && (names[0] == kKilledLeader || names[0] == kHandOver);
    const Endpoint struck = hits_leader ? leader : any_node();
    EpisodeFaults faults(simulation_, application, random_);
    const Episode& episode = application.episode();
    const auto idle = [&] { return application.idle(); };
    // Clients also come when a node is already loading or cut off.
    const bool lasts = std::ranges::any_of(
        names, [](std::string_view name) { return name != kHandOver && name != kLinkReset; });
    const bool faults_first = lasts && random_.one_in(2);
    if (faults_first) {
      schedule(faults, names, leader, struck);
      const int64_t longest_us = random_.one_in(4) ? random_.between(1, 1'500'000) : kPatienceUs;
      simulation_.run_until([&] { return !episode.absences.empty() || faults.over(); }, longest_us);
    }
    connect_all(application, plan.connections, leader, struck);
    if (!await(idle, title + ": a client cannot connect")) return;
    begin_us_ = world_.now_us();
    application.start(std::move(plan.steps));
    if (!faults_first) schedule(faults, names, leader, struck);
    const auto fail = [&](const char* what) {
      world_.fail(title, ": ", what, simulation_.what_is_missing(), describe(episode, begin_us_));
    };
    if (!simulation_.run_until([&] { return faults.over(); }, kPatienceUs))
      return fail("a node does not stop");
    if (!simulation_.run_until(idle, kPatienceUs)) return fail("a command is not answered");
    const auto whole = [this] { return is_whole(); };
    if (!simulation_.run_until(whole, kPatienceUs)) return fail("the cluster does not recover");
    // Lets late pushes arrive, then reads all keys on a new connection.
    simulation_.run_for(names.empty() ? kQuietUs : kQuietAfterFaultUs);
    if (!simulation_.run_until(whole, kPatienceUs)) return fail("the cluster does not stay whole");
    const size_t reader = connect(application, simulation_.leader()->id());
    if (!await(idle, title + ": a client cannot connect")) return;
    for (const Words& words : plan.final_reads) application.send({reader, {words}});
    if (!simulation_.run_until(idle, kPatienceUs)) fail("a command is not answered");
  }

  void run_episode(int number) {
    const std::string_view drawn = random_.one_in(4) ? "mixed" : random_.pick(pattern_names());
    const std::string pattern = focus_.pattern.empty() ? std::string(drawn) : focus_.pattern;
    const std::vector<std::string_view> faults = draw_faults();
    std::string title = base::concat("episode ", number, " (", pattern);
    for (const std::string_view fault : faults) title += base::concat(", ", fault);
    title += faults.empty() ? ", no-fault)" : ")";
    world_.print(title);
    Plan plan = draw_plan(pattern, std::to_string(number), commit_us_, random_);
    const storage::Term term = leaders_term();
    const uint64_t replaced_logs = world_.faults.of(Fault::kLogReplaced);
    Application application(world_);
    play(application, plan, faults, title);
    if (world_.verdict.failed()) return;

    const Episode& episode = application.episode();
    count(pattern, faults, episode);
    if (std::ranges::count(faults, kSnapshot) != 0 &&
        world_.faults.of(Fault::kLogReplaced) > replaced_logs) {
      ++result_.met[std::string(kInstalledSnapshot)];
    }
    const std::string violation = judge(episode, faults, leaders_term() != term);
    if (!violation.empty()) {
      world_.fail(title, ": ", violation, describe(episode, begin_us_));
    } else if (plan.uses_script_cache && await_whole("the nodes do not catch up")) {
      flush_scripts();
    }
  }

  void count(const std::string& pattern, const std::vector<std::string_view>& faults,
             const Episode& episode) {
    ++result_.met[pattern];
    for (const std::string_view fault : faults) ++result_.met[std::string(fault)];
    if (faults.size() != 1) ++result_.met[std::string(faults.empty() ? kNoFault : kTwoFaults)];
    for (const Call& call : episode.calls) {
      if (is_absent(episode, call, call.sent_us, call.sent_us))
        ++result_.met[std::string(kCallAtAbsentNode)];
    }
  }

  storage::Term leaders_term() {
    SimulatedNode* leader = simulation_.leader();
    return leader == nullptr ? storage::Term{0} : cluster_of(*leader->node()).term();
  }

  std::string judge(const Episode& episode, const std::vector<std::string_view>& faults,
                    bool has_new_term) {
    result_.operations += episode.calls.size();
    for (const Call& call : episode.calls) {
      const bool failed = call.outcome != Call::Outcome::kAnswered && !call.reply.empty();
      if (failed && faults.empty()) return "an error without a fault";
    }
    const Finding finding = check_episode(episode, rules_suspended_by(faults, has_new_term));
    result_.undecided += finding.undecided;
    return finding.violation;
  }

  Random random_;
  const Focus focus_;
  Simulation simulation_;
  World& world_;
  int64_t commit_us_ = 0;  // about how long a write takes to commit
  int64_t begin_us_ = 0;   // of this episode's commands
  Result result_;          // what the episodes add to the simulation's own
};

}  // namespace

std::optional<Focus> Focus::parse(std::string_view names) {
  const std::vector<std::string_view> faults = fault_names();
  Focus focus;
  while (!names.empty()) {
    const std::string_view name = names.substr(0, names.find(','));
    names.remove_prefix(std::min(names.size(), name.size() + 1));
    if (std::ranges::count(pattern_names(), name) != 0) {
      focus.pattern = name;
    } else if (const auto fault = std::ranges::find(faults, name); fault != faults.end()) {
      focus.faults.push_back(*fault);  // a view of a constant, which outlives `names`
    } else if (name == kWitness || name == kNoWitness) {
      focus.members = name;
    } else if (std::ranges::count(kPlacements, name) != 0) {
      focus.placement = name;
    } else {
      return std::nullopt;
    }
  }
  const auto strikes = [](std::string_view name) { return name != kNoFault && name != kTwoFaults; };
  const bool is_pair = focus.faults.size() == 2 && std::ranges::all_of(focus.faults, strikes);
  if (focus.faults.size() > 1 && !is_pair) return std::nullopt;
  return focus;
}

std::string Focus::choices() {
  std::string text = "patterns:";
  for (const std::string_view name : pattern_names()) text += base::concat(" ", name);
  text += "\nfaults, one or two:";
  for (const std::string_view name : fault_names()) text += base::concat(" ", name);
  text += "\nplacements:";
  for (const std::string_view name : kPlacements) text += base::concat(" ", name);
  return base::concat(text, "\nmembers: ", kWitness, " ", kNoWitness);
}

Result simulate_applications(uint64_t seed, bool print, const Focus& focus) {
  return ApplicationRun(seed, print, focus).run();
}

}  // namespace kvorum::simulation::applications
