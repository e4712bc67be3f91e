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
#include "tests/simulation/applications/patterns.h"

namespace kvorum::simulation::applications {

namespace {

constexpr std::string_view kNoFault = "no-fault", kHandOver = "hand-over",
                           kLinkReset = "link-reset", kKilledLeader = "killed-leader";
constexpr std::string_view kFaults[] = {kNoFault, kHandOver, kLinkReset, kKilledLeader};
constexpr std::string_view kAnyNode = "any-node", kAtLeader = "at-leader",
                           kStandalone = "standalone";
constexpr std::string_view kPlacements[] = {kAnyNode, kAtLeader, kStandalone};

constexpr int kEpisodes = 20;
constexpr int64_t kPatienceUs = 20'000'000;
// How long late pushes are awaited. After a fault, links must reconnect and pauses end first.
constexpr int64_t kQuietUs = 150'000, kQuietAfterFaultUs = 1000 * kPauseMs + 500'000;

// The focus, with drawn fault and placement. Patterns are drawn for each episode.
Focus draw_focus(Focus focus, Random& random) {
  const bool alone = random.one_in(20), at_leader = random.one_in(10);
  const std::string_view fault = random.one_in(5) ? kNoFault : random.pick(kFaults);
  if (focus.placement.empty()) {
    const bool needs_cluster = !focus.fault.empty() && focus.fault != kNoFault;
    focus.placement = alone && !needs_cluster ? kStandalone : at_leader ? kAtLeader : kAnyNode;
  }
  if (focus.fault.empty()) focus.fault = fault;
  if (focus.placement == kStandalone) focus.fault = kNoFault;
  return focus;
}

Parameters draw_parameters(uint64_t seed, const Focus& focus, Random& random) {
  Parameters parameters;
  parameters.seed = seed;
  parameters.nodes = random.one_in(6) ? 5 : 3;
  if (focus.placement == kStandalone) parameters.nodes = 1;
  parameters.clients = 0;
  parameters.fault_interval_us = 0;
  parameters.latency_us = random.between(20, 200);
  parameters.jitter_us = random.between(10, parameters.latency_us);
  parameters.sync_us = random.one_in(2) ? random.between(1000, 8000) : random.between(50, 1000);
  parameters.soon_us = random.one_in(2) ? 1000 : 0;
  parameters.lease_based_reads = random.one_in(4);
  return parameters;
}

// The promises that do not hold under a fault (docs/develop/pubsub-caching.md).
Rules rules_suspended_by(std::string_view fault, bool has_new_term) {
  if (fault == kKilledLeader) return {Rule::kPublishCount, Rule::kMessages, Rule::kTime};
  // Nobody can know whether the former leader still lives, so the next cannot wait for its
  // messages.
  if (fault == kLinkReset && has_new_term) return {Rule::kPublishCount, Rule::kMessageOrder};
  if (fault == kLinkReset) return {Rule::kPublishCount};
  return {};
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
    for (const std::string_view name : kFaults) {
      if (focus.fault.empty() && focus.placement != kStandalone) result_.met[std::string(name)] = 0;
    }
  }

  Result run() {
    for (const auto& node : simulation_.nodes()) {
      node->configure = [](server::Options& options) { options.notify_keyspace_events = "Kg$l"; };
    }
    draw_distances();
    simulation_.start_nodes();
    for (int number = 1; number <= kEpisodes && restore_cluster(); ++number) run_episode(number);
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

  // Starts what was killed, and waits until all nodes follow one leader.
  bool restore_cluster() {
    const auto is_whole = [this] {
      SimulatedNode* leader = simulation_.leader();
      if (leader == nullptr || !cluster_of(*leader->node()).replica().settled()) return false;
      return std::ranges::all_of(simulation_.nodes(), [&](const auto& each) {
        return each->loaded() && each->node()->log().applied() == leader->node()->log().last();
      });
    };
    if (world_.verdict.failed()) return false;
    if (whole_) return await(is_whole, "the nodes do not catch up");
    for (const auto& node : simulation_.nodes()) node->start();
    whole_ = await(is_whole, "the cluster does not form");
    simulation_.run_for(kQuietAfterFaultUs);  // for the links between followers
    return await(is_whole, "the cluster does not stay whole");
  }

  size_t connect(Application& application, Endpoint node) {
    const char* role = simulation_.node(node).leads() ? ", leader" : ", follower";
    return application.connect(node, base::concat("node ", node, role));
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

  void run_episode(int number) {
    const std::string_view drawn = random_.one_in(4) ? "mixed" : random_.pick(pattern_names());
    const std::string pattern = focus_.pattern.empty() ? std::string(drawn) : focus_.pattern;
    const std::string fault = random_.one_in(3) ? std::string(kNoFault) : focus_.fault;
    const std::string title = base::concat("episode ", number, " (", pattern, ", ", fault, ")");
    world_.print(title);
    Plan plan = draw_plan(pattern, std::to_string(number), commit_us_, random_);
    Application application(world_), operator_client(world_);
    const Endpoint leader = simulation_.leader()->id();
    const storage::Term term = leaders_term();
    for (size_t i = 0; i < plan.connections; ++i) {
      connect(application, focus_.placement == kAtLeader ? leader : any_node());
    }
    connect(operator_client, leader);
    const auto idle = [&] { return application.idle() && operator_client.idle(); };
    if (!await(idle, title + ": a client cannot connect")) return;

    const int64_t begin_us = world_.now_us();
    application.start(std::move(plan.steps));
    const int64_t fault_us = random_.between(0, (random_.one_in(2) ? 3 : 10) * commit_us_);
    world_.queue.after(fault_us, [&] { strike(fault, leader, application, operator_client); });
    simulation_.run_for(fault_us + 1);
    const bool answered = simulation_.run_until(idle, kPatienceUs) &&
                          read_at_end(application, plan.final_reads, fault);
    if (world_.verdict.failed()) return;
    const std::string violation = answered
                                      ? judge(application.episode(), fault, leaders_term() != term)
                                      : "a command is not answered";
    ++result_.met[pattern];
    ++result_.met[fault];
    if (!violation.empty()) {
      world_.fail(title, ": ", violation, describe(application.episode(), begin_us),
                  fault == kNoFault ? "" : base::concat("\n  the fault came at ", fault_us));
    } else if ((pattern == "scripts" || pattern == "mixed") && restore_cluster()) {
      flush_scripts();
    }
  }

  void strike(std::string_view fault, Endpoint leader, Application& application,
              Application& operator_client) {
    if (fault == kHandOver) {
      const Endpoint next = (leader + static_cast<Endpoint>(random_.below(nodes() - 1))) % nodes();
      operator_client.send({0, {{"FAILOVER", "TO", base::concat("node-", next + 1), "7000"}}});
    } else if (fault == kLinkReset) {
      reset_links();
    } else if (fault == kKilledLeader) {
      application.expect_loss_of(leader);
      simulation_.node(leader).crash();
      whole_ = false;
    }
  }

  // Those of one node or of all. They may stay down, but for less than an election timeout.
  void reset_links() {
    const Endpoint only = random_.one_in(2) ? any_node() : 0;
    const bool stay_down = random_.one_in(2);
    for (Endpoint one = 1; one <= nodes(); ++one) {
      for (Endpoint other = 1; other <= nodes(); ++other) {
        if (one == other || (only != 0 && one != only && other != only)) continue;
        world_.network.break_between(one, other);
        if (stay_down) world_.network.block(one, other);
      }
    }
    world_.queue.after(random_.between(1000, 100'000),
                       [this] { world_.network.heal_partitions(); });
  }

  // Lets late pushes arrive, then reads all keys on a new connection.
  bool read_at_end(Application& application, const std::vector<Words>& reads,
                   std::string_view fault) {
    simulation_.run_for(fault == kNoFault ? kQuietUs : kQuietAfterFaultUs);
    const auto idle = [&] { return application.idle(); };
    SimulatedNode* leader = simulation_.leader();
    if (leader == nullptr) return true;
    const size_t reader = connect(application, leader->id());
    if (!simulation_.run_until(idle, kPatienceUs)) return false;
    for (const Words& words : reads) application.send({reader, {words}});
    return simulation_.run_until(idle, kPatienceUs);
  }

  storage::Term leaders_term() {
    SimulatedNode* leader = simulation_.leader();
    return leader == nullptr ? storage::Term{0} : cluster_of(*leader->node()).term();
  }

  std::string judge(const Episode& episode, std::string_view fault, bool has_new_term) {
    result_.operations += episode.calls.size();
    for (const Call& call : episode.calls) {
      const bool failed = call.outcome != Call::Outcome::kAnswered && !call.reply.empty();
      if (failed && fault == kNoFault) return "an error without a fault";
    }
    const Finding finding = check_episode(episode, rules_suspended_by(fault, has_new_term));
    result_.undecided += finding.undecided;
    return finding.violation;
  }

  Random random_;
  const Focus focus_;
  Simulation simulation_;
  World& world_;
  int64_t commit_us_ = 0;  // about how long a write takes to commit
  bool whole_ = false;     // all nodes run, and have their links
  Result result_;          // what the episodes add to the simulation's own
};

}  // namespace

std::optional<Focus> Focus::parse(std::string_view names) {
  Focus focus;
  while (!names.empty()) {
    const std::string_view name = names.substr(0, names.find(','));
    names.remove_prefix(std::min(names.size(), name.size() + 1));
    if (std::ranges::count(pattern_names(), name) != 0) {
      focus.pattern = name;
    } else if (std::ranges::count(kFaults, name) != 0) {
      focus.fault = name;
    } else if (std::ranges::count(kPlacements, name) != 0) {
      focus.placement = name;
    } else {
      return std::nullopt;
    }
  }
  return focus;
}

std::string Focus::choices() {
  std::string text = "patterns:";
  for (const std::string_view name : pattern_names()) text += base::concat(" ", name);
  text += "\nfaults:";
  for (const std::string_view name : kFaults) text += base::concat(" ", name);
  text += "\nplacements:";
  for (const std::string_view name : kPlacements) text += base::concat(" ", name);
  return text;
}

Result simulate_applications(uint64_t seed, bool print, const Focus& focus) {
  return ApplicationRun(seed, print, focus).run();
}

}  // namespace kvorum::simulation::applications
