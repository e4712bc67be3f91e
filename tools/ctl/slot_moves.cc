#include "tools/ctl/slot_moves.h"

#include <algorithm>

#include "base/text.h"
#include "tools/client/replies.h"

namespace kvorum::ctl {
namespace {

absl::StatusOr<resp::Reply> ask_for_moves(NodeClient& node, Command command) {
  command.emplace_back("DRYRUN");
  return node.ask(command);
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
  const absl::StatusOr<resp::Reply> moves = ask_for_moves(shards.front().node, command);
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
