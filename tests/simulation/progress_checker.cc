#include "tests/simulation/progress_checker.h"

#include <algorithm>

#include "server/cluster/core/cluster_of.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/persistence/shut_down.h"
#include "storage/log/wal.h"
#include "tests/simulation/simulation.h"

namespace kvorum::simulation {

namespace {

// For links that wait before they dial again, and for a snapshot that is sent again.
constexpr int64_t kReconnectUs = 3'000'000;
constexpr int64_t kTimeoutsToServe = 10;

const replication::Replica& replica_at(SimulatedNode& machine) {
  return cluster_of(*machine.node()).replica();
}

bool has_its_data(const SimulatedNode& machine) {
  return !machine.needs_repair && !machine.may_doubt;
}

}  // namespace

void ProgressChecker::judge_doubt(SimulatedNode& machine) {
  if (!machine.loaded() || simulation_.world().parameters.nodes == 1) return;
  const server::RecordLog& log = machine.node()->log();
  const bool doubtful = replica_at(machine).doubtful();
  if (doubtful && has_its_data(machine)) {
    return simulation_.world().fail("node ", machine.id(), " doubts itself without a cause");
  }
  if (doubtful || log.disk().full()) {
    machine.may_doubt = true;
    whole_at_.erase(machine.id());
  } else if (machine.may_doubt) {
    // The end of the doubt is on the disk before the next record.
    const auto noted = whole_at_.try_emplace(machine.id(), log.last().lsn).first;
    if (log.wal().synced().lsn <= noted->second) return;
    machine.may_doubt = false;
    whole_at_.erase(noted);
  }
}

void ProgressChecker::run() {
  World& world = simulation_.world();
  Random random(world.parameters.seed ^ 0x70726f6772657373u);
  keep_minority_down(random);
  simulation_.heal();
  if (wait_for_majority() && demand_writes("after the faults") &&
      (random.one_in(2) || kill_leader_inside_write()) && demand_links()) {
    demand_lasting_terms(random);
    // Those that were away return with an older timing in their logs.
    if (random.one_in(6)) simulation_.nemesis().lengthen_timing();
    simulation_.run_for(timeout_us());
  }
  for (const auto& machine : simulation_.nodes()) machine->kept_down = false;
  simulation_.heal();
}

// All that may lack something, and in most worlds further voters, until a bare majority is left.
void ProgressChecker::keep_minority_down(Random& random) {
  const std::set<Endpoint>& voters = simulation_.world().members.voters;
  for (const Endpoint id : simulation_.world().members.all) {
    if (has_its_data(simulation_.node(id))) up_.push_back(&simulation_.node(id));
  }
  const auto voters_up = [&] {
    return static_cast<size_t>(std::ranges::count_if(
        up_, [&](SimulatedNode* machine) { return voters.contains(machine->id()); }));
  };
  for (const bool bare = !random.one_in(3); bare && voters_up() > voters.size() / 2 + 1;) {
    up_.erase(up_.begin() + static_cast<ptrdiff_t>(random.below(up_.size())));
  }
  if (voters_up() <= voters.size() / 2) return up_.clear();
  for (const auto& machine : simulation_.nodes()) {
    if (std::ranges::count(up_, machine.get()) != 0) continue;
    machine->kept_down = true;
    machine->crash();
  }
}

// False if there is no majority to judge.
bool ProgressChecker::wait_for_majority() {
  const auto all_run = [this] {
    return std::ranges::all_of(up_, [](SimulatedNode* machine) {
      return machine->loaded() && !machine->node()->shut_down().in_progress();
    });
  };
  // A node that was stopping ends first, and an empty one may have nobody to join.
  simulation_.run_for(100'000);
  return !up_.empty() && simulation_.run_until(all_run, kReconnectUs) && has_majority();
}

// By the members of the newest log, whose change may not be committed.
bool ProgressChecker::has_majority() const {
  const auto last = [](SimulatedNode* machine) {
    return machine->loaded() ? machine->node()->log().last() : storage::Position();
  };
  SimulatedNode& newest = **std::ranges::max_element(up_, {}, last);
  if (!newest.loaded()) return false;
  const replication::Membership& members = replica_at(newest).membership();
  const auto votes = std::ranges::count_if(up_, [&](SimulatedNode* machine) {
    if (!machine->loaded() || !has_its_data(*machine)) return false;
    const storage::Identity& identity = cluster_of(*machine->node()).identity();
    return members.is_voter(identity.node) &&
           members.find(identity.node)->instance == identity.instance;
  });
  return static_cast<size_t>(votes) > members.voters().size() / 2;
}

// False: they have failed, or the majority is gone.
bool ProgressChecker::demand_writes(std::string_view when) {
  World& world = simulation_.world();
  std::vector<SimulatedClient*> waiting;
  for (SimulatedNode* machine : up_) {
    if (world.members.voters.contains(machine->id())) {
      waiting.push_back(&simulation_.add_majority_client(machine->id()));
    }
  }
  const auto all_have_written = [&] {
    std::erase_if(waiting, [&](SimulatedClient* client) {
      const bool done =
          client->take_acknowledged() > 0 || !world.members.voters.contains(client->node());
      if (done) client->stop();
      return done;
    });
    return waiting.empty();
  };
  const int64_t limit_us = kReconnectUs + kTimeoutsToServe * timeout_us();
  if (simulation_.run_until(all_have_written, limit_us)) {
    world.faults.count(Fault::kMajorityServed);
    return true;
  }
  if (!world.verdict.failed() && has_majority()) {
    world.fail("a majority has its data, and ", limit_us / 1000, " ms ", when,
               " no write has succeeded at node ", waiting.front()->node(),
               simulation_.what_is_missing());
  }
  return false;
}

bool ProgressChecker::kill_leader_inside_write() {
  SimulatedNode* leader = simulation_.leader();
  if (leader == nullptr) return true;
  SimulatedClient& writer = simulation_.add_majority_client(leader->id());
  leader->die_inside_write();
  const uint64_t process = leader->generation();
  simulation_.run_until([&] { return leader->generation() != process; }, kReconnectUs);
  writer.stop();
  leader->heal_disk();
  return wait_for_majority() && demand_writes("after the leader's restart");
}

// Writes need only the leader's links. A hand-over fails if its target lacks one to a majority.
bool ProgressChecker::demand_links() {
  const auto has_links = [&](SimulatedNode* from) {
    return std::ranges::all_of(up_, [&](SimulatedNode* to) {
      const std::set<Endpoint>& voters = simulation_.world().members.voters;
      if (from == to || !voters.contains(from->id()) || !voters.contains(to->id())) return true;
      const storage::NodeId peer{static_cast<uint16_t>(to->id())};
      return from->loaded() && cluster_of(*from->node()).ready_link(peer) != nullptr;
    });
  };
  if (simulation_.run_until([&] { return std::ranges::all_of(up_, has_links); }, kReconnectUs))
    return true;
  if (!simulation_.world().verdict.failed() && has_majority()) {
    simulation_.world().fail("a majority has its data, and its voters do not all connect in ",
                             kReconnectUs / 1000, " ms", simulation_.what_is_missing());
  }
  return false;
}

// In some worlds the preferred voter gets a disk that takes about half a timeout for a write.
void ProgressChecker::demand_lasting_terms(Random& random) {
  World& world = simulation_.world();
  SimulatedNode& preferred = *random.pick(up_);
  const bool slow = random.one_in(4);
  const int64_t watched_us = (slow ? 60 : 8) * timeout_us();
  if (slow) {
    world.faults.count(Fault::kSlowPreferredNode);
    for (SimulatedNode* machine : up_) machine->set_priority(machine == &preferred ? 1 : 100);
    const int64_t write_us = timeout_us() * random.between(20, 60) / 100;
    preferred.slow_disk(write_us / (15 + world.parameters.sync_us), world.now_us() + watched_us);
  }
  const uint64_t before = newest_term();
  simulation_.run_for(watched_us);
  // A hand-over for a priority takes one term, and one that fails two or three. In this time the
  // back-off leaves room for three.
  const uint64_t allowed = slow ? 9 : 3;
  if (!world.verdict.failed() && newest_term() > before + allowed && has_majority()) {
    world.fail("a majority has its data, and goes from term ", before, " to ", newest_term(),
               " in ", watched_us / 1000, " ms", simulation_.what_is_missing());
  }
}

// The longest that any node goes by.
int64_t ProgressChecker::timeout_us() const {
  int64_t longest_us = 0;
  for (SimulatedNode* machine : up_) {
    if (machine->loaded()) {
      longest_us = std::max(longest_us, replica_at(*machine).election_timeout_us());
    }
  }
  return longest_us;
}

uint64_t ProgressChecker::newest_term() const {
  uint64_t term = 0;
  for (SimulatedNode* machine : up_) {
    if (machine->loaded()) term = std::max(term, replica_at(*machine).term().value());
  }
  return term;
}

}  // namespace kvorum::simulation
