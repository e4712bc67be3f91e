// The command `move-in`: one cluster follows each master of a Redis Cluster, and takes its slots.
#include <algorithm>
#include <functional>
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

bool has_followed(const resp::Reply& own_info, const resp::Reply& masters_info) {
  return info_field(own_info, "source_ended_replid") == info_field(masters_info, "master_replid");
}

// Whether the master's stream has only PINGs after `offset`. A paused master goes on sending them
// to its replicas.
absl::StatusOr<bool> has_only_pinged(const Master& master, const resp::Reply& info,
                                     int64_t offset) {
  constexpr auto kPingBytes = std::ssize(std::string_view("*1\r\n$4\r\nping\r\n"));
  const int64_t bytes = info_number(info, "master_repl_offset") - offset;
  if (bytes <= 0) return bytes == 0;
  // For an offset outside its backlog, the master would begin a whole copy.
  if (bytes % kPingBytes != 0 || bytes > info_number(info, "repl_backlog_histlen")) return false;
  absl::StatusOr<NodeClient> link = NodeClient::open(master.server, master.server.address);
  if (!link.ok()) return link.status();
  const auto answer =
      link->ask({"PSYNC", info_field(info, "master_replid"), std::to_string(offset + 1)});
  if (absl::IsUnavailable(answer.status())) return answer.status();
  if (!answer.ok())
    return absl::AbortedError(
        base::concat("cannot check for missing writes: ", answer.status().message()));
  if (!answer->text.starts_with("CONTINUE")) return false;
  for (int64_t left = bytes; left > 0; left -= kPingBytes) {
    const absl::StatusOr<resp::Reply> command = link->receive();
    if (!command.ok()) return command.status();
    if (command->elements.size() != 1 || !absl::EqualsIgnoreCase(command->elements[0].text, "ping"))
      return false;
  }
  return true;
}

// OK once `node` has all that the master had written when this was called.
absl::Status catch_up(NodeClient& node, const Master& master) {
  absl::StatusOr<resp::Reply> theirs;
  bool has_copy = false;
  return keep_trying(kShortTimeout, [&] {
    // A master takes a new id for its first replica.
    if (!has_copy) theirs = ask_source(master.server, {"INFO", "replication"});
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

// After an interrupted switch it has followed already.
absl::Status follow(NodeClient& node, const Master& master) {
  const absl::StatusOr<resp::Reply> theirs = ask_source(master.server, {"INFO", "replication"});
  const absl::StatusOr<resp::Reply> own = theirs.ok() ? node.ask({"INFO", "replication"}) : theirs;
  if (!own.ok() || has_followed(*own, *theirs)) return own.status();
  // CONFIG GET hides it once it is set.
  if (const auto secret = node.ask({"CONFIG", "GET", "shard-secret"});
      secret.ok() && !secret->elements.empty())
    return absl::AbortedError(node.address() + " has no shard-secret");
  const absl::Status status =
      node.ask({"REPLICAOF", master.server.host, master.server.port}).status();
  return absl::IsFailedPrecondition(status) ? absl::AbortedError(status.message()) : status;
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
    const absl::StatusOr<resp::Reply> theirs =
        ask_source(masters[i].server, {"INFO", "replication"});
    if (!theirs.ok()) return theirs.status();
    const auto follower = std::ranges::find(ids, info_field(*theirs, "master_replid"));
    const auto place = static_cast<size_t>(follower - ids.begin());
    if (follower == ids.end() || place == i) continue;
    std::swap(shards[i], shards[place]);
    std::swap(ids[i], ids[place]);
  }
  return absl::OkStatus();
}

// Replication brings no users along.
absl::Status check_protection(const Options& options, NodeClient& node, const Master& master) {
  const absl::StatusOr<bool> theirs = NodeClient::needs_login(master.server, master.server.address);
  if (theirs.ok() && !*theirs) return absl::OkStatus();
  if (node.read_option("shard-allow-differences").value_or("") == "yes") return absl::OkStatus();
  const absl::StatusOr<ClusterState> cluster = node.read_cluster();
  if (!cluster.ok()) return cluster.status();
  for (const ClusterState::Member& member : cluster->members) {  // each has its own requirepass
    const std::string& address = cluster->members.size() == 1 ? node.address() : member.address;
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

absl::Status make_move_in_steps(const Options& options, WantedShards& shards, bool& has_paused) {
  constexpr char kDayMs[] = "86400000";
  const absl::StatusOr<Masters> masters = read_masters(options);
  if (!masters.ok()) return masters.status();
  absl::Status status = order_by_master(*masters, shards);
  const auto for_each_follower = [&](const auto& step) {
    for (size_t i = 0; i < shards.size() && status.ok(); ++i)
      status = step(shards[i].node, (*masters)[i]);
  };
  for_each_follower(std::bind_front(check_protection, std::cref(options)));
  for_each_follower(follow);
  if (!status.ok()) return status;
  Command create = {"SHARD", "CREATE"};
  for (size_t i = 0; i < shards.size(); ++i) {
    create.push_back(shards[i].node.address());
    add_slots_clause((*masters)[i].slots, create);
  }
  // Only a finished switch is not checked again: the source may have taken writes since one failed.
  if (std::ranges::all_of(shards, &WantedShard::is_shard))
    return options.switches ? send_and_say(shards, create)
                            : absl::AbortedError("the listed clusters are shards already");
  for_each_follower(catch_up);
  if (!options.switches) return status;
  for_each_follower([&](NodeClient&, const Master& master) {
    has_paused = true;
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
  bool has_paused = false;
  absl::Status status = keep_trying_shards(options, [&](WantedShards& shards) {
    return make_move_in_steps(options, shards, has_paused);
  });
  if (!status.ok() && has_paused)
    say("the source's writers stay paused: repeat this, or send CLIENT UNPAUSE to each master");
  if (!status.ok()) return status;
  say(options.switches
          ? "the listed clusters are shards: move the clients, and stop the source within a day"
          : "all listed clusters follow their masters; --switch ends the move");
  return status;
}

}  // namespace kvorum::ctl
