#include "server/shards/commands/overview.h"

#include <algorithm>
#include <array>

#include "server/cluster/core/cluster_of.h"
#include "server/engine/session/session_token.h"
#include "server/shards/commands/handlers.h"
#include "server/shards/core/shards.h"

namespace kvorum::server {

namespace {

using storage::MoveState;

std::string_view shard_state_word(const storage::ShardMap& map) {
  constexpr std::array kWords = {"serving", "detached", "restored", "superseded", "lost"};
  if (map.serves_with_others() && has_left(map)) return "removed";
  return kWords.at(static_cast<size_t>(map.stage));
}

bool is_recent_failure(const storage::Move& move, const storage::ShardMap& map, uint64_t now_s) {
  constexpr uint64_t kShownSeconds = 3600;
  return move.state == MoveState::kFailed && now_s < move.updated_s + kShownSeconds &&
         (move.slots & map.slots_of(map.self)).any();
}

// `map` and `figures` are that shard's own.
void add_figures_and_moves(Shards& shards, const storage::ShardMap& map,
                           const shard_link::Figures& figures, ShardOverview& out) {
  out.drained = map.drained;
  out.keys = static_cast<int64_t>(figures.keys);
  out.memory_bytes = static_cast<int64_t>(figures.memory_bytes);
  for (const storage::Move& move : map.moves) {
    if (move.finished() && !is_recent_failure(move, map, shards.now_s())) continue;
    MoveOverview shown{.to = map.shards[move.receiver].leader_address(),
                       .slots = move.slots,
                       .state = move_state_word(move.state),
                       .failures = move.failures,
                       .error = move.message};
    if (move.state == MoveState::kReleased) shown.percent = 100;
    if (move.state == MoveState::kCopying) {
      shown.percent = figures.copied_percent;
      if (figures.seconds_left != 0) shown.seconds_left = figures.seconds_left;
    }
    out.moves.push_back(std::move(shown));
  }
}

ShardOverview own_overview(Node& node) {
  Shards& shards = shards_of(node);
  const Cluster& cluster = cluster_of(node);
  const replication::Member* const leader =
      cluster.started() ? cluster.membership().find(cluster.leader()) : nullptr;
  ShardOverview out{.id = node.replication_id(),
                    .leader = leader != nullptr ? shards.state().address_of(*leader) : "",
                    .voters = static_cast<int64_t>(cluster.voters()),
                    .link = "self",
                    .error = std::string(shards.state().key_refusal())};
  if (cluster.leads()) out.voters_up = static_cast<int64_t>(cluster.replica().reachable_voters());
  const OutgoingCopy* const outgoing = cluster.leads() ? shards.leader()->outgoing() : nullptr;
  add_figures_and_moves(shards, *shards.state().map(),
                        shard_figures_of(node.keys().changes(), outgoing), out);
  return out;
}

ShardOverview other_overview(Shards& shards, const storage::Shard& shard) {
  const storage::ShardMap& map = *shards.state().map();
  ShardOverview out{.id = replication_id_of(shard.id),
                    .leader = shard.leader_address(),
                    .voters = std::ranges::count_if(shard.members, &storage::ShardMember::voter),
                    .link = "down"};
  if (!map.serves_with_others()) {
    out.error = base::concat("the asked shard is ", shard_state_word(map));
  } else if (shards.leader() == nullptr) {
    out.link = "unknown";
  } else if (const ShardLink* const to =
                 shards.leader()->links().to_shard(shard.id, map.deployment)) {
    out.link = "up";
    out.differs = shards.leader()->differences_of(*to);
    if (shard.removed())
      out.error =
          "it received slots while being removed: SHARD DRAIN empties it, SHARD ADD keeps it";
    out.voters_up = std::ranges::count_if(
        shard.members, [](const storage::ShardMember& each) { return each.voter && each.up; });
    if (const auto& theirs = to->status.map)
      add_figures_and_moves(shards, *theirs, to->figures, out);
  } else {
    out.error = shards.leader()->why_no_link(shard);
  }
  return out;
}

}  // namespace

std::string_view move_state_word(MoveState state) {
  constexpr std::array kWords = {"queued", "copying", "released", "success", "failed", "cancelled"};
  return kWords.at(static_cast<size_t>(state));
}

DeploymentOverview deployment_overview(Node& node) {
  Shards& shards = shards_of(node);
  const storage::ShardMap& map = *shards.state().map();
  DeploymentOverview out{
      .state = shard_state_word(map),
      .hidden_keys = node.keyspace().size(0) - node.keys().changes().visible_keys(0),
      .unfinished_moves = map.moves.size() - static_cast<size_t>(std::ranges::count_if(
                                                 map.moves, &storage::Move::finished)),
      .slots_in_transit = (kept_slots(map) & ~map.slots_of(map.self)).count()};
  const OutgoingCopy* const outgoing =
      shards.leader() != nullptr ? shards.leader()->outgoing() : nullptr;
  if (outgoing != nullptr) out.copied_bytes = outgoing->confirmed_bytes();
  for (size_t i = 0; i < map.shards.size(); ++i) {
    if (map.is_gone(map.shards[i])) continue;
    if (i == map.self) out.self = out.shards.size();
    out.shards.push_back(i == map.self ? own_overview(node)
                                       : other_overview(shards, shards.newest(map.shards[i])));
    out.shards.back().slots = map.slots_of(static_cast<uint16_t>(i));
  }
  return out;
}

size_t count_differing_shards(Node& node) {
  if (!node.shard_status().has_map || has_left(*shards_of(node).state().map())) return 0;
  const std::vector<ShardOverview> shards = deployment_overview(node).shards;
  return shards.size() -
         static_cast<size_t>(std::ranges::count(shards, "", &ShardOverview::differs));
}

}  // namespace kvorum::server
