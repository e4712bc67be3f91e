#include "tools/ctl/wanted_shards.h"

#include <utility>

#include "absl/strings/str_join.h"
#include "base/text.h"
#include "tools/ctl/attempts.h"

namespace kvorum::ctl {

absl::StatusOr<WantedShard> reach_shard(const Options& options, const PeerList& nodes) {
  absl::StatusOr<ReachedCluster> cluster = reach_cluster(options.login, addresses_of(nodes));
  if (!cluster.ok()) return cluster.status();
  WantedShard shard{std::move(cluster->node)};
  // The leader answers this, whereas a follower's INFO may lag.
  absl::StatusOr<ShardList> known = shard.node.read_shards();
  if (!known.ok() && error_word(known.status()) != "ERR") return known.status();
  const absl::StatusOr<std::string> state = shard.node.read_shard_state();
  if (!state.ok()) return state.status();
  if (!known.ok()) {
    if (state->empty()) return shard;
    return known.status();
  }
  const auto self = std::ranges::find(*known, "self", &ListedShard::link);
  if (state->empty() || self == known->end())
    return absl::UnavailableError(shard.node.address() + ": it is catching up");
  shard.state = *state;
  shard.id = self->id;
  shard.known = *std::move(known);
  return shard;
}

// Refusals are tried again too: SHARD also answers -ERR while another shard elects or restarts.
absl::Status keep_trying_shards(const Options& options,
                                absl::FunctionRef<absl::Status(WantedShards&)> attempt) {
  return keep_trying(options.timeout, [&] {
    WantedShards shards;
    for (const PeerList& nodes : options.shards) {
      absl::StatusOr<WantedShard> shard = reach_shard(options, nodes);
      if (!shard.ok()) return shard.status();
      shards.push_back(*std::move(shard));
    }
    const absl::Status status = attempt(shards);
    return absl::IsFailedPrecondition(status) ? absl::UnavailableError(status.message()) : status;
  });
}

absl::Status send_and_say(WantedShards& shards, const Command& command) {
  absl::Status status = shards.front().node.ask(command).status();
  if (status.ok()) say(absl::StrJoin(command, " "));
  return status;
}

bool counts_as_stopped(const Options& options, const absl::Status& status) {
  const bool silent = absl::IsUnavailable(status) && error_word(status).empty();
  return client::is_down(status) || (silent && options.assumes_stopped);
}

storage::SlotSet parse_slots(std::string_view text) {
  storage::SlotSet slots;
  for (const std::string_view range : base::split(text, " ")) {
    const size_t dash = range.find('-');
    const auto first = base::parse_integer<size_t>(range.substr(0, dash));
    const auto last = base::parse_integer<size_t>(range.substr(dash + 1));
    if (first && last && *first <= *last && *last < slots.size())
      storage::add_slots({*first, *last}, slots);
  }
  return slots;
}

void add_slots_clause(const storage::SlotSet& slots, Command& command) {
  command.emplace_back("SLOTS");
  for (const auto [first, last] : storage::ranges_of(slots))
    command.insert(command.end(), {std::to_string(first), std::to_string(last)});
}

}  // namespace kvorum::ctl
