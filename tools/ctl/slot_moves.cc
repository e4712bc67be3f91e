#include "tools/ctl/slot_moves.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "base/text.h"
#include "tools/client/replies.h"

namespace kvorum::ctl {
namespace {

absl::StatusOr<resp::Reply> ask_for_moves(NodeClient& node, Command command) {
  command.emplace_back("DRYRUN");
  return node.ask(command);
}

// A listed shard is asked at its listed address, which may be the only one that this tool reaches.
absl::StatusOr<ClusterState> read_members_of_shard(const Options& options, WantedShards& shards,
                                                   const std::string& leader) {
  const ShardList& known = shards.front().known;
  const auto row = std::ranges::find(known, leader, &ListedShard::leader);
  for (WantedShard& each : shards) {
    if (row != known.end() && each.id == row->id) return each.node.read_cluster();
  }
  absl::StatusOr<NodeClient> node = NodeClient::open(options.login, leader);
  if (!node.ok()) return node.status();
  return node->read_cluster();
}

// The moves that `command` would make. kUnavailable if a receiver fails check_receiver().
absl::StatusOr<resp::Reply> ask_for_safe_moves(const Options& options, WantedShards& shards,
                                               const Command& command) {
  absl::StatusOr<resp::Reply> moves = ask_for_moves(shards.front().node, command);
  if (!moves.ok()) return moves;
  std::map<std::string, ClusterState> by_leader;
  for (const resp::Reply& move : moves->elements) {
    const std::string from = client::field(move, "from").text, to = client::field(move, "to").text;
    for (const std::string& leader : {from, to}) {
      if (by_leader.contains(leader)) continue;
      absl::StatusOr<ClusterState> members = read_members_of_shard(options, shards, leader);
      if (!members.ok()) return members.status();
      by_leader.emplace(leader, *std::move(members));
    }
    const absl::Status status = check_receiver(by_leader.at(from), by_leader.at(to));
    if (status.ok()) continue;
    return absl::UnavailableError(
        base::concat("no slot moves yet, as the shard of ", to,
                     " has fewer reachable voters than the sender: ", status.message()));
  }
  return moves;
}

}  // namespace

// A shard without the sender's libraries would refuse its slots. One that returns has old ones.
absl::Status SlotMoves::plan_functions(WantedShards& shards, Plan& plan) {
  WantedShard& first = shards.front();
  for (size_t i = 1; i < shards.size(); ++i) {
    const auto listed = std::ranges::find(first.known, shards[i].id, &ListedShard::id);
    if (listed == first.known.end() || !listed->slots.empty() || listed->id == first.id) continue;
    const absl::StatusOr<resp::Reply> dump = first.node.ask({"FUNCTION", "DUMP"});
    // FUNCTION may be renamed. A receiver that lacks a library then refuses the move.
    if (error_word(dump.status()) == "ERR") break;
    if (!dump.ok()) return dump.status();
    preparations_.push_back({i, {"FUNCTION", "RESTORE", dump->text, "FLUSH"}});
    plan.push_back(base::concat("replace the functions of ", shards[i].node.address(),
                                " by those of ", first.node.address()));
  }
  return absl::OkStatus();
}

absl::Status SlotMoves::plan(WantedShards& shards, const Command& command, bool is_next,
                             Plan& plan) {
  preparations_.clear();
  if (sent_) return absl::OkStatus();
  // After a `shrink` that has failed, a listed shard may count as drained.
  for (size_t i = 0; i < shards.size() && shards.size() > 1; ++i) {
    if (!shards[i].self().drained) continue;
    const Step undrain = {i == 0 ? 1u : 0u, {"SHARD", "ADD", shards[i].node.address()}};
    preparations_.push_back(undrain);
    plan.push_back(step_text(undrain.command, shards[undrain.shard].node.address()));
    is_next = false;
  }
  if (absl::Status status = plan_functions(shards, plan); !status.ok()) return status;
  plan.push_back(step_text(command, shards.front().node.address()));
  if (!is_next) return absl::OkStatus();
  const absl::StatusOr<resp::Reply> moves = ask_for_safe_moves(run_.options(), shards, command);
  if (!moves.ok()) return moves.status();
  for (const resp::Reply& move : moves->elements) {
    plan.push_back(base::concat("move the slots ", client::field(move, "slots").text, " from ",
                                client::field(move, "from").text, " to ",
                                client::field(move, "to").text));
  }
  return absl::OkStatus();
}

absl::Status SlotMoves::act(WantedShards& shards, const Command& command) {
  NodeClient& node = shards.front().node;
  if (!sent_) {
    for (const Step& step : preparations_) {
      absl::Status status = run_.send(shards[step.shard].node, step.command);
      if (!status.ok()) return status;
    }
    // plan() cannot ask for the moves if other steps come before them.
    const absl::StatusOr<resp::Reply> moves = ask_for_safe_moves(run_.options(), shards, command);
    if (!moves.ok()) return moves.status();
    run_.on_failure("moves", [] {
      return "Moves that have begun go on: SHARD LIST shows them, and SHARD STOP cancels them";
    });
    if (absl::Status status = run_.send_and_say(node, command); !status.ok()) return status;
    sent_ = true;
  }
  const absl::StatusOr<ShardList> list = node.read_shards();
  if (!list.ok()) return list.status();
  if (absl::Status status = check_moves_ended(*list); !status.ok()) return status;
  const absl::StatusOr<resp::Reply> missing = ask_for_moves(node, command);
  if (!missing.ok()) return missing.status();
  if (!missing->elements.empty()) return absl::AbortedError(why_not_moved(*list));
  run_.forget("moves");
  return absl::OkStatus();
}

}  // namespace kvorum::ctl
