// The command `move-in`: one cluster follows each master of a Redis Cluster, and takes its slots.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "base/text.h"
#include "tools/ctl/attempts.h"
#include "tools/ctl/shard_commands.h"
#include "tools/ctl/wanted_shards.h"

namespace kvorum::ctl {

namespace {

struct Master {
  client::ServerOptions server;
  storage::SlotSet slots;
};
using Masters = std::vector<Master>;  // by their first slots

absl::StatusOr<resp::Reply> ask_source(const client::ServerOptions& server,
                                       const Command& command) {
  absl::StatusOr<NodeClient> node = NodeClient::open(server, server.address);
  return node.ok() ? node->ask(command) : node.status();
}

absl::StatusOr<Masters> read_masters(const Options& options) {
  constexpr size_t kAddress = 1, kFirstRange = 8;
  const absl::StatusOr<resp::Reply> nodes = ask_source(options.source, {"CLUSTER", "NODES"});
  if (absl::IsFailedPrecondition(nodes.status()))
    return absl::AbortedError(nodes.status().message());
  if (!nodes.ok()) return nodes.status();
  Masters masters;
  storage::SlotSet all;
  for (const std::string_view line : base::split(nodes->text, "\r\n")) {
    const std::vector<std::string_view> words = base::split(line, " ");
    if (words.size() <= kFirstRange) continue;
    Master master{options.source, parse_slots({words[kFirstRange].begin(), line.end()})};
    // A node that has met no other does not know its address.
    if (!words[kAddress].starts_with(':') || words[kAddress].starts_with("::"))
      master.server.address = words[kAddress].substr(0, words[kAddress].find('@'));
    if (absl::Status status = client::split_address(master.server); !status.ok()) return status;
    // Only a master's own line shows the slots that it sends.
    const absl::StatusOr<resp::Reply> own = ask_source(master.server, {"CLUSTER", "NODES"});
    if (!own.ok()) return own.status();
    if (absl::StrContains(own->text, " ["))
      return absl::UnavailableError(master.server.address + " is moving slots");
    all |= master.slots;
    masters.push_back(std::move(master));
  }
  if (!all.all())
    return absl::AbortedError("no master of the source has " + storage::name_slots(~all));
  if (masters.size() != options.shards.size())
    return absl::AbortedError(base::concat("the source has ", masters.size(),
                                           " masters with slots: give one LIST for each"));
  std::ranges::sort(masters, {}, [](const Master& each) { return each.slots._Find_first(); });
  return masters;
}

// A paused master answers PING, but not PUBLISH.
bool is_paused(const Master& master) {
  absl::StatusOr<NodeClient> node = NodeClient::open(master.server, master.server.address);
  return node.ok() && absl::StrContains(node->ask({"PUBLISH", "kvorum-ctl", ""}).status().message(),
                                        "no answer");
}

// OK once `node` has all that the master had written when this was called.
absl::Status catch_up(NodeClient& node, const Master& master) {
  const absl::StatusOr<resp::Reply> theirs = ask_source(master.server, {"INFO", "replication"});
  if (!theirs.ok()) return theirs.status();
  const auto number = [](const resp::Reply& info, std::string_view name) {
    return base::parse_integer<int64_t>(info_field(info, name)).value_or(0);
  };
  return keep_trying(kShortTimeout, [&] {
    const absl::StatusOr<resp::Reply> own = node.ask({"INFO", "replication"});
    if (!own.ok()) return own.status();
    const bool has_copy = info_field(*own, "source_phase") == "following" &&
                          info_field(*own, "source_replid") == info_field(*theirs, "master_replid");
    const int64_t behind = number(*theirs, "master_repl_offset") - number(*own, "source_offset");
    if (has_copy && behind <= 0) return absl::OkStatus();
    const std::string trouble = info_field(*own, "source_trouble");
    return absl::UnavailableError(base::concat(
        node.address(), has_copy ? base::concat(" lacks ", behind, " bytes of ") : " copies ",
        master.server.address, trouble.empty() ? "" : ": ", trouble));
  });
}

// False: an interrupted switch has made it stop following already.
absl::StatusOr<bool> follow(const Options& options, WantedShard& shard, const Master& master) {
  if (shard.is_shard() && options.switches) return false;
  const absl::Status status =
      shard.node.ask({"REPLICAOF", master.server.host, master.server.port}).status();
  if (status.ok()) return true;
  if (!absl::IsFailedPrecondition(status)) return status;
  if (options.switches && is_paused(master)) return false;
  return absl::AbortedError(status.message());
}

absl::Status make_move_in_steps(const Options& options, WantedShards& shards) {
  constexpr char kDayMs[] = "86400000";
  const absl::StatusOr<Masters> masters = read_masters(options);
  if (!masters.ok()) return masters.status();
  std::vector<size_t> following;
  Command create = {"SHARD", "CREATE"};
  for (size_t i = 0; i < shards.size(); ++i) {
    const absl::StatusOr<bool> follows = follow(options, shards[i], (*masters)[i]);
    if (!follows.ok()) return follows.status();
    if (*follows) following.push_back(i);
    create.push_back(shards[i].node.address());
    add_slots_clause((*masters)[i].slots, create);
  }
  absl::Status status;
  const auto for_each_follower = [&](const auto& step) {
    for (const size_t i : following) {
      if (status.ok()) status = step(shards[i].node, (*masters)[i]);
    }
  };
  for_each_follower(catch_up);
  if (!options.switches) return status;
  for_each_follower([&](NodeClient&, const Master& master) {
    say("pausing the writers of " + master.server.address);
    return ask_source(master.server, {"CLIENT", "PAUSE", kDayMs, "WRITE"}).status();
  });
  for_each_follower(catch_up);
  for_each_follower([](NodeClient& node, const Master&) {
    return node.ask({"REPLICAOF", "NO", "ONE"}).status();
  });
  return status.ok() ? send_and_say(shards, create) : status;
}

}  // namespace

absl::Status move_in(const Options& options) {
  absl::Status status = keep_trying_shards(
      options, [&](WantedShards& shards) { return make_move_in_steps(options, shards); });
  if (!status.ok()) return status;
  say(options.switches
          ? "the listed clusters are shards: move the clients, and stop the source within a day"
          : "all listed clusters follow their masters; --switch ends the move");
  return status;
}

}  // namespace kvorum::ctl
