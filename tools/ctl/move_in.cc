// The command `move-in`: one cluster follows each master of a Redis Cluster, and takes its slots.
#include <algorithm>
#include <functional>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "tools/ctl/attempts.h"
#include "tools/ctl/failures.h"
#include "tools/ctl/shard_commands.h"
#include "tools/ctl/source_cluster.h"
#include "tools/ctl/wanted_shards.h"

namespace kvorum::ctl {

namespace {

bool has_followed(const resp::Reply& own_info, const resp::Reply& masters_info) {
  return info_field(own_info, "source_ended_replid") == info_field(masters_info, "master_replid");
}

// OK once `node` has all that the master had written when this was called.
absl::Status catch_up(NodeClient& node, const Master& master) {
  absl::StatusOr<resp::Reply> theirs;
  bool has_copy = false;
  return keep_trying(kShortTimeout, [&] {
    // A master takes a new id for its first replica.
    if (!has_copy) theirs = master.ask({"INFO", "replication"});
    const absl::StatusOr<resp::Reply> own =
        theirs.ok() ? node.ask({"INFO", "replication"}) : theirs;
    if (!own.ok()) return own.status();
    if (has_followed(*own, *theirs)) {
      const absl::StatusOr<bool> has_all =
          has_only_pinged(master, *theirs, info_number(*own, "source_ended_offset"));
      if (!has_all.ok() || *has_all) return has_all.status();
      return absl::AbortedError(
          base::concat(node.address(), " has stopped following, and may lack writes of ",
                       master.server.address, ": begin again with an empty cluster in its place"));
    }
    has_copy = info_field(*own, "source_phase") == "following" &&
               info_field(*own, "source_replid") == info_field(*theirs, "master_replid");
    const int64_t behind =
        info_number(*theirs, "master_repl_offset") - info_number(*own, "source_offset");
    if (has_copy && behind <= 0) return absl::OkStatus();
    const std::string trouble = info_field(*own, "source_trouble");
    return absl::UnavailableError(base::concat(
        node.address(), has_copy ? base::concat(" lacks ", behind, " bytes of ") : " copies ",
        master.server.address, trouble.empty() ? "" : ": ", trouble));
  });
}

// A repeated run may list the clusters in another order. Each stays with its master.
absl::Status order_by_master(const Masters& masters, WantedShards& shards) {
  std::vector<std::string> ids;
  for (WantedShard& shard : shards) {
    const absl::StatusOr<resp::Reply> own = shard.node.ask({"INFO", "replication"});
    if (!own.ok()) return own.status();
    const std::string ended = info_field(*own, "source_ended_replid");
    ids.push_back(ended.empty() ? info_field(*own, "source_replid") : ended);
  }
  for (size_t i = 0; i < masters.size(); ++i) {
    const absl::StatusOr<resp::Reply> theirs = masters[i].ask({"INFO", "replication"});
    if (!theirs.ok()) return theirs.status();
    const auto follower = std::ranges::find(ids, info_field(*theirs, "master_replid"));
    const auto place = static_cast<size_t>(follower - ids.begin());
    if (follower == ids.end() || place == i) continue;
    std::swap(shards[i], shards[place]);
    std::swap(ids[i], ids[place]);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> read_member_addresses(NodeClient& node) {
  const absl::StatusOr<ClusterState> cluster = node.read_cluster();
  if (!cluster.ok()) return cluster.status();
  if (cluster->members.size() == 1) return std::vector{node.address()};
  std::vector<std::string> addresses;
  for (const ClusterState::Member& member : cluster->members) addresses.push_back(member.address);
  return addresses;
}

// Replication brings no users along.
absl::Status check_protection(const Options& options, NodeClient& node, const Master& master) {
  const absl::StatusOr<bool> theirs = NodeClient::needs_login(master.server, master.server.address);
  if (theirs.ok() && !*theirs) return absl::OkStatus();
  if (node.read_option("shard-allow-differences").value_or("") == "yes") return absl::OkStatus();
  const auto addresses = read_member_addresses(node);
  if (!addresses.ok()) return addresses.status();
  for (const std::string& address : *addresses) {  // their logins may differ
    const absl::StatusOr<bool> own = NodeClient::needs_login(options.login, address);
    if (!own.ok()) return own.status();
    if (*own) continue;
    if (!theirs.ok()) return theirs.status();
    return absl::AbortedError(base::concat(
        master.server.address, " needs a password, but ", address,
        " needs none. Give it the source's users, or set shard-allow-differences there"));
  }
  return absl::OkStatus();
}

// What SHARD CREATE needs, as far as it can be asked of a cluster that follows a source.
absl::Status check_follower_can_be_shard(const Options& options, NodeClient& node) {
  const auto addresses = read_member_addresses(node);
  if (!addresses.ok()) return addresses.status();
  for (const std::string& address : *addresses) {
    const auto secret = ask_once(options.login, address, {"CONFIG", "GET", "shard-secret"});
    if (counts_as_stopped(options, secret.status())) continue;
    if (!secret.ok()) return secret.status();
    // CONFIG GET hides it once it is set.
    if (!secret->elements.empty()) return absl::AbortedError(address + " has no shard-secret");
  }
  const absl::StatusOr<resp::Reply> info = node.ask({"INFO", "keyspace"});
  if (!info.ok()) return info.status();
  if (options.shards.size() == 1) return absl::OkStatus();
  if (addresses->size() == 1) {
    const absl::StatusOr<std::string> peers = node.read_option("peers");
    if (!peers.ok()) return peers.status();
    if (peers->empty())
      return absl::AbortedError(node.address() + " needs its own address in the option peers");
  }
  return check_only_database_0(node.address(), *info);
}

// After the switch the source is stopped, so the cluster must have all the voters that it is to
// have.
absl::Status check_learners_caught_up(NodeClient& node) {
  const absl::StatusOr<ClusterState> cluster = node.read_cluster();
  if (!cluster.ok()) return cluster.status();
  for (const ClusterState::Member& member : cluster->members) {
    if (member.role != "learner" || member.stays_learner) continue;
    return absl::UnavailableError(base::concat(node.address(), ": the switch waits, as node ",
                                               member.id, " is not yet a voter"));
  }
  return absl::OkStatus();
}

// Only the leader knows why it would refuse REPLICAOF NO ONE.
absl::Status check_may_stop_following(const Options& options, NodeClient& node) {
  const auto addresses = read_member_addresses(node);
  if (!addresses.ok()) return addresses.status();
  for (const std::string& address : *addresses) {
    const auto info = ask_once(options.login, address, {"INFO", "replication"});
    if (counts_as_stopped(options, info.status())) continue;
    if (!info.ok()) return info.status();
    const std::string obstacle = info_field(*info, "source_switch_obstacle");
    if (!obstacle.empty()) return absl::UnavailableError(base::concat(address, ": ", obstacle));
  }
  return absl::OkStatus();
}

// A follower refuses the command, so a change of leader needs another attempt.
absl::Status stop_following_at_leader(Procedure& run, NodeClient& node) {
  const Command stop = {"REPLICAOF", "NO", "ONE"};
  return keep_trying(kShortTimeout, [&]() -> absl::Status {
    const absl::StatusOr<ClusterState> cluster = node.read_cluster();
    if (!cluster.ok()) return cluster.status();
    if (cluster->members.size() == 1) return run.send(node, stop);
    // read_cluster() fails unless there is a leader.
    const auto member = std::ranges::find(cluster->members, "leader", &ClusterState::Member::role);
    absl::StatusOr<NodeClient> leader = NodeClient::open(run.options().login, member->address);
    if (!leader.ok()) return leader.status();
    return run.send(*leader, stop);
  });
}

using IndexNames = std::set<std::string>;

absl::StatusOr<IndexNames> read_index_names(NodeClient& node) {
  const absl::StatusOr<resp::Reply> names = node.ask({"FT._LIST"});
  if (!names.ok()) return names.status();
  return IndexNames(std::from_range, std::views::transform(names->elements, &resp::Reply::text));
}

// Once a cluster is a shard, clients may write to it. The source must not take writes as well.
// `create_unanswered`: a SHARD CREATE may still be running.
std::string end_pause(const Options& options, const std::vector<std::string>& nodes,
                      bool create_unanswered) {
  const auto is_shard = [&](const PeerList& list) {
    const absl::StatusOr<WantedShard> shard = reach_shard(options, list);
    return shard.ok() && shard->is_shard();
  };
  if (!create_unanswered && std::ranges::none_of(options.shards, is_shard))
    return unpause_writers(options, nodes);
  return "Some clusters may be shards already, so the source's writers stay paused: repeat the "
         "command, or send CLIENT UNPAUSE to each of its nodes";
}

// One attempt. The shards and the masters have the same order.
class MoveIn {
 public:
  MoveIn(Procedure& run, WantedShards& shards, const Masters& masters)
      : run_(run), options_(run.options()), shards_(shards), masters_(masters) {}

  // `create_unanswered` lasts for the run.
  absl::Status attempt(bool& create_unanswered) {
    absl::Status status = for_each(
        [&](size_t i) { return check_protection(options_, shards_[i].node, masters_[i]); });
    if (status.ok()) status = for_each([&](size_t i) { return read_stage(i); });
    if (!status.ok()) return as_final(status);
    // Only a finished switch is not checked again: the source may have taken writes since one
    // failed.
    if (std::ranges::all_of(shards_, &WantedShard::is_shard)) {
      if (!options_.switches) return absl::AbortedError("the listed clusters are shards already");
      if (!run_.begin(plan_to_join())) return status;
      status = run_.send_and_say(shards_.front().node, create_command());
      return status.ok() ? align_indexes() : status;
    }
    status = ask();
    if (!status.ok() || !run_.begin(plan())) return as_final(status);
    status = copy();
    return status.ok() && options_.switches ? switch_over(create_unanswered) : status;
  }

 private:
  enum class Stage : uint8_t { kNew, kFollowing, kHasFollowed };

  absl::Status for_each(absl::FunctionRef<absl::Status(size_t)> step) const {
    absl::Status status;
    for (size_t i = 0; i < shards_.size() && status.ok(); ++i) status = step(i);
    return status;
  }

  absl::Status read_stage(size_t i) {
    NodeClient& node = shards_[i].node;
    const absl::StatusOr<resp::Reply> theirs = masters_[i].ask({"INFO", "replication"});
    const auto own = theirs.ok() ? node.ask({"INFO", "replication", "keyspace"}) : theirs;
    if (!own.ok()) return own.status();
    stages_.push_back(has_followed(*own, *theirs)                  ? Stage::kHasFollowed
                      : info_field(*own, "source_phase") != "none" ? Stage::kFollowing
                                                                   : Stage::kNew);
    if (stages_.back() == Stage::kHasFollowed && !run_.has_sent()) {
      run_.on_failure("earlier switch", [] {
        return "If an earlier switch was killed, the source may be paused until CLIENT UNPAUSE";
      });
    }
    if (stages_.back() != Stage::kNew) return absl::OkStatus();
    if (shards_[i].is_shard()) return absl::AbortedError(node.address() + " is a shard already");
    // A refused FUNCTION is left to REPLICAOF, which pauses nothing.
    const bool has_functions =
        !node.ask({"FUNCTION", "LIST"}).value_or(resp::Reply()).elements.empty();
    if (own->text.find(":keys=") == std::string::npos && !has_functions) return absl::OkStatus();
    return absl::AbortedError(node.address() +
                              " has keys or functions: begin with an empty cluster");
  }

  // A follower cannot be asked about its links. So they are tried before the copy begins.
  absl::Status check_links() {
    const auto can_be_asked = [](Stage stage) { return stage != Stage::kFollowing; };
    const auto hub =
        static_cast<size_t>(std::ranges::find_if(stages_, can_be_asked) - stages_.begin());
    if (hub == stages_.size()) return absl::OkStatus();
    return for_each([&](size_t i) {
      absl::Status status = i == hub ? absl::OkStatus() : check_can_link(shards_[hub], shards_[i]);
      if (!status.ok() || i == hub || !can_be_asked(stages_[i])) return status;
      return check_can_link(shards_[i], shards_[hub]);
    });
  }

  absl::Status check_create_would_succeed() {
    return for_each([&](size_t i) {
      absl::Status status = check_follower_can_be_shard(options_, shards_[i].node);
      if (status.ok() && shards_.size() > 1) status = check_keys_fit_a_shard(masters_[i]);
      // Copying harms nothing, so a question that is refused only stops the switch.
      return absl::IsFailedPrecondition(status) && !options_.switches ? absl::OkStatus() : status;
    });
  }

  absl::Status ask() {
    absl::Status status = for_each([&](size_t i) {
      return stages_[i] == Stage::kHasFollowed ? catch_up(shards_[i].node, masters_[i])
                                               : absl::OkStatus();
    });
    if (status.ok()) status = check_create_would_succeed();
    if (status.ok()) status = check_links();
    if (!status.ok() || !options_.switches) return status;
    status = for_each([&](size_t i) { return check_learners_caught_up(shards_[i].node); });
    if (!status.ok()) return status;
    const auto nodes = find_nodes_to_pause(options_, masters_);
    if (nodes.ok()) nodes_to_pause_ = *nodes;
    return nodes.status();
  }

  Command follow_command(size_t i) const {
    return {"REPLICAOF", masters_[i].server.host, masters_[i].server.port};
  }

  Command create_command() const {
    Command create = {"SHARD", "CREATE"};
    for (size_t i = 0; i < shards_.size(); ++i) {
      create.push_back(shards_[i].node.address());
      add_slots_clause(masters_[i].slots, create);
    }
    return create;
  }

  static Command align_command() { return {"SHARD", "ALIGN", "INDEXES"}; }

  Plan plan() const {
    Plan steps;
    for (size_t i = 0; i < shards_.size(); ++i) {
      if (stages_[i] != Stage::kHasFollowed)
        steps.push_back(step_text(follow_command(i), shards_[i].node.address()));
    }
    if (!options_.switches) return steps;
    for (const std::string& address : nodes_to_pause_)
      steps.push_back(base::concat("pause the writers of ", address, " for a day"));
    for (const WantedShard& each : shards_)
      steps.push_back(step_text({"REPLICAOF", "NO", "ONE"}, each.node.address()));
    steps.append_range(plan_to_join());
    return steps;
  }

  Plan plan_to_join() const {
    const std::string& first = shards_.front().node.address();
    Plan steps = {step_text(create_command(), first)};
    if (shards_.size() > 1)
      steps.push_back(step_text(align_command(), first) + ", if there are search indexes");
    return steps;
  }

  absl::Status catch_up_all() {
    return for_each([&](size_t i) { return catch_up(shards_[i].node, masters_[i]); });
  }

  absl::Status copy() {
    run_.on_failure("follow", [] { return "Clusters that follow their masters go on copying"; });
    const absl::Status status = for_each([&](size_t i) {
      return stages_[i] == Stage::kHasFollowed ? absl::OkStatus()
                                               : run_.send(shards_[i].node, follow_command(i));
    });
    return status.ok() ? catch_up_all() : as_final(status);
  }

  // Keys that were moved to another master during the copy are gone from the old one's follower.
  absl::Status check_masters_unchanged() const {
    const absl::StatusOr<Masters> now = read_masters(options_);
    if (!now.ok()) return now.status();
    const auto same = [](const Master& one, const Master& other) {
      return one.server.address == other.server.address && one.slots == other.slots;
    };
    if (std::ranges::equal(*now, masters_, same)) return absl::OkStatus();
    return absl::AbortedError(
        "the source's masters or their slots have changed: repeat the command");
  }

  // An error if the clusters differ in them.
  absl::StatusOr<IndexNames> read_common_index_names() {
    NodeClient& first = shards_.front().node;
    absl::StatusOr<IndexNames> names = read_index_names(first);
    for (WantedShard& each : shards_ | std::views::drop(1)) {
      const absl::StatusOr<IndexNames> own = names.ok() ? read_index_names(each.node) : names;
      if (!own.ok()) return own.status();
      if (*own == *names) continue;
      return absl::AbortedError(
          base::concat(first.address(), " and ", each.node.address(),
                       " have different search indexes, but all shards need the same"));
    }
    return names;
  }

  // Shards compare definitions argument by argument. An index from a master's copy is spelled
  // differently than the same index from a replicated FT.CREATE.
  absl::Status align_indexes() {
    if (shards_.size() == 1) return absl::OkStatus();
    const absl::StatusOr<IndexNames> names = read_common_index_names();
    if (error_word(names.status()) == "NOPERM") {
      // Without the comparison, SHARD ALIGN could drop an index that only one master had.
      say("this user may not send FT._LIST: if there are search indexes, check that all shards "
          "have the same, and send SHARD ALIGN INDEXES");
      return absl::OkStatus();
    }
    if (!names.ok() || names->empty()) return names.status();
    return run_.send_and_say(shards_.front().node, align_command());
  }

  absl::Status switch_over(bool& create_unanswered) {
    // The first pause ends by itself soon, in case this process is killed.
    constexpr std::chrono::minutes kFirstPause{1};
    constexpr std::chrono::hours kLastPause{24};
    absl::Status status = check_create_would_succeed();  // the copy may have taken hours
    if (status.ok())
      status =
          for_each([&](size_t i) { return check_may_stop_following(options_, shards_[i].node); });
    if (!status.ok()) return as_final(status);
    run_.begin_outage();
    run_.forget("earlier switch");
    run_.on_failure("pause", std::bind_front(end_pause, options_, nodes_to_pause_,
                                             std::cref(create_unanswered)));
    for (const std::string& address : nodes_to_pause_) say("pausing the writers of " + address);
    status = pause_writers(run_, masters_, nodes_to_pause_, kFirstPause);
    if (status.ok()) status = catch_up_all();
    if (status.ok()) status = pause_writers(run_, masters_, nodes_to_pause_, kLastPause);
    if (status.ok()) status = catch_up_all();  // the first pause may have ended meanwhile
    if (status.ok()) status = check_masters_unchanged();
    if (!status.ok()) return as_final(status);
    // A cluster that has stopped following may list no indexes until it is a shard. They are
    // compared again then.
    status = read_common_index_names().status();
    if (absl::IsAborted(status)) return status;
    run_.forget("follow");
    run_.on_failure("stop following", [] {
      return "A cluster that has stopped following must be replaced by an empty one if its master "
             "takes another write";
    });
    status = for_each([&](size_t i) { return stop_following_at_leader(run_, shards_[i].node); });
    if (!status.ok()) return as_final(status);
    const bool was_unanswered = std::exchange(create_unanswered, true);
    status = run_.send_and_say(shards_.front().node, create_command());
    if (absl::IsFailedPrecondition(status) || absl::IsCancelled(status))
      create_unanswered = was_unanswered;
    return status.ok() ? align_indexes() : status;
  }

  Procedure& run_;
  const Options& options_;
  WantedShards& shards_;
  const Masters& masters_;
  std::vector<Stage> stages_;
  std::vector<std::string> nodes_to_pause_;
};

}  // namespace

absl::Status move_in(const Options& options) {
  Procedure run(options);
  bool create_unanswered = false;
  const absl::Status status = keep_trying_shards(run, [&](WantedShards& shards) {
    const absl::StatusOr<Masters> masters = read_masters(options);
    const absl::Status ordered =
        masters.ok() ? order_by_master(*masters, shards) : masters.status();
    return ordered.ok() ? MoveIn(run, shards, *masters).attempt(create_unanswered) : ordered;
  });
  return run.finish(
      status,
      options.switches
          ? "the listed clusters are shards: move the clients, and stop the source within a day"
          : "all listed clusters follow their masters; --switch ends the move");
}

}  // namespace kvorum::ctl
