#include "tools/ctl/wanted_shards.h"

#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "storage/shards/link_probe.h"

namespace kvorum::ctl {

namespace {

// The INFO of a witness shows no keys, so its cluster would be taken for an empty one.
absl::StatusOr<NodeClient> reach_data_node(const Options& options, const PeerList& nodes) {
  std::vector<std::string> addresses = addresses_of(nodes);
  for (;;) {
    absl::StatusOr<ReachedCluster> cluster = reach_cluster(options.login, addresses);
    if (!cluster.ok()) return cluster.status();
    NodeClient& node = cluster->node;
    const absl::StatusOr<resp::Reply> info = node.ask({"INFO", "replication"});
    if (!info.ok()) return info.status();
    if (info_field(*info, "role") != "witness") return std::move(node);
    if (std::erase(addresses, node.address()) == 0 || addresses.empty())
      return absl::AbortedError(node.address() + " is a witness: list the data nodes too");
  }
}

}  // namespace

absl::StatusOr<WantedShard> reach_shard(const Options& options, const PeerList& nodes) {
  absl::StatusOr<NodeClient> node = reach_data_node(options, nodes);
  if (!node.ok()) return node.status();
  WantedShard shard{*std::move(node)};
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
absl::Status keep_trying_shards(Procedure& run,
                                absl::FunctionRef<absl::Status(WantedShards&)> attempt) {
  const Options& options = run.options();
  return run.keep_trying([&] {
    WantedShards shards;
    for (const PeerList& nodes : options.shards) {
      absl::StatusOr<WantedShard> shard = reach_shard(options, nodes);
      if (!shard.ok()) return shard.status();
      shards.push_back(*std::move(shard));
    }
    const absl::Status status = attempt(shards);
    return absl::IsFailedPrecondition(status) && error_word(status) == "ERR"
               ? absl::UnavailableError(status.message())
               : status;
  });
}

absl::Status check_can_link(WantedShard& asked, const WantedShard& other) {
  const bool has_leader = other.is_shard() && !other.self().leader.empty();
  const std::string& address = has_leader ? other.self().leader : other.node.address();
  const absl::Status status = asked.node.ask({"SHARD", "CREATE", address, address}).status();
  const bool has_linked = base::view(status.message()).ends_with(storage::kListLacksThisCluster);
  return has_linked ? absl::OkStatus() : status;
}

absl::Status check_only_database_0(const std::string& address, const resp::Reply& keyspace) {
  for (const std::string_view line : base::split(keyspace.text, "\r\n")) {
    if (!line.starts_with("db") || line.starts_with("db0:")) continue;
    return absl::AbortedError(base::concat(address, " has keys in ", line.substr(0, line.find(':')),
                                           ", and shards have only database 0"));
  }
  return absl::OkStatus();
}

absl::Status as_final(const absl::Status& status) {
  return absl::IsFailedPrecondition(status) ? absl::AbortedError(status.message()) : status;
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
