#include "tools/ctl/source_cluster.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "base/text.h"
#include "tools/ctl/wanted_shards.h"

namespace kvorum::ctl {
namespace {

// The columns of CLUSTER NODES.
constexpr size_t kId = 0, kAddress = 1, kNodeFlags = 2, kMasterId = 3, kFirstRange = 8;

// Empty for a node that has met no other, or whose address is lost.
std::string address_in(const std::vector<std::string_view>& words) {
  const std::string_view text = words[kAddress];
  if (text.starts_with(':') && !text.starts_with("::")) return {};
  return std::string(text.substr(0, text.find('@')));
}

std::vector<std::string> find_replicas(const resp::Reply& nodes, std::string_view master_id) {
  std::vector<std::string> addresses;
  for (const std::string_view line : base::split(nodes.text, "\r\n")) {
    const std::vector<std::string_view> words = base::split(line, " ");
    if (words.size() > kMasterId && words[kMasterId] == master_id && !address_in(words).empty())
      addresses.push_back(address_in(words));
  }
  return addresses;
}

// By the line of the node that has answered.
storage::SlotSet find_own_slots(const resp::Reply& nodes) {
  for (const std::string_view line : base::split(nodes.text, "\r\n")) {
    const std::vector<std::string_view> words = base::split(line, " ");
    if (words.size() > kFirstRange && words[kNodeFlags].starts_with("myself"))
      return parse_slots({words[kFirstRange].begin(), line.end()});
  }
  return {};
}

}  // namespace

absl::StatusOr<Masters> read_masters(const Options& options) {
  const auto nodes = ask_once(options.source, options.source.address, {"CLUSTER", "NODES"});
  if (!nodes.ok()) return as_final(nodes.status());
  Masters masters;
  storage::SlotSet all;
  for (const std::string_view line : base::split(nodes->text, "\r\n")) {
    const std::vector<std::string_view> words = base::split(line, " ");
    if (words.size() <= kFirstRange) continue;
    Master master{options.source, parse_slots({words[kFirstRange].begin(), line.end()})};
    if (!address_in(words).empty()) master.server.address = address_in(words);
    if (absl::Status status = client::split_address(master.server); !status.ok()) return status;
    // Only a master's own line shows the slots that it sends. The others hear of a move later.
    const absl::StatusOr<resp::Reply> own = master.ask({"CLUSTER", "NODES"});
    if (!own.ok()) return own.status();
    if (absl::StrContains(own->text, " [") || find_own_slots(*own) != master.slots)
      return absl::UnavailableError(master.server.address + " is moving slots");
    master.replicas = find_replicas(*own, words[kId]);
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

absl::Status check_keys_fit_a_shard(const Master& master) {
  absl::StatusOr<NodeClient> node = NodeClient::open(master.server, master.server.address);
  const auto keyspace = node.ok() ? node->ask({"INFO", "keyspace"}) : node.status();
  absl::Status status =
      keyspace.ok() ? check_only_database_0(node->address(), *keyspace) : keyspace.status();
  if (!status.ok()) return status;
  const absl::StatusOr<int64_t> strays = node->count_keys(~master.slots);
  if (!strays.ok() || *strays == 0) return strays.status();
  return absl::AbortedError(base::concat(node->address(), " has keys in other masters' slots (",
                                         *strays,
                                         "): delete them, or run redis-cli --cluster fix"));
}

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

absl::StatusOr<std::vector<std::string>> find_nodes_to_pause(const Options& options,
                                                             const Masters& masters) {
  const Command pause_for_no_time = {"CLIENT", "PAUSE", "0", "WRITE"};
  std::vector<std::string> nodes;
  for (const Master& master : masters) {
    if (absl::Status status = master.ask(pause_for_no_time).status(); !status.ok()) return status;
    nodes.push_back(master.server.address);
  }
  for (const Master& master : masters) {
    for (const std::string& address : master.replicas) {
      const absl::Status status = ask_once(options.source, address, pause_for_no_time).status();
      if (counts_as_stopped(options, status)) continue;
      if (!status.ok()) return client::prefixed("could not ask the replica ", status);
      nodes.push_back(address);
    }
  }
  return nodes;
}

// Masters go first, because a paused replica no longer applies its master's writes.
absl::Status pause_writers(Procedure& run, const Masters& masters,
                           const std::vector<std::string>& nodes, std::chrono::milliseconds time) {
  for (size_t i = 0; i < nodes.size(); ++i) {
    absl::StatusOr<NodeClient> node = NodeClient::open(run.options().source, nodes[i]);
    if (!node.ok()) return node.status();
    absl::Status status =
        run.send(*node, {"CLIENT", "PAUSE", std::to_string(time.count()), "WRITE"});
    if (!status.ok()) return status;
    const absl::StatusOr<resp::Reply> info = node->ask({"INFO", "replication"});
    if (!info.ok()) return info.status();
    if ((info_field(*info, "role") == "master") != (i < masters.size()))
      return absl::AbortedError(nodes[i] + " has changed its role in a failover");
  }
  return absl::OkStatus();
}

std::string unpause_writers(const Options& options, const std::vector<std::string>& nodes) {
  std::string failures;
  for (const std::string& address : nodes) {
    const absl::Status status = ask_once(options.source, address, {"CLIENT", "UNPAUSE"}).status();
    if (!status.ok() && !client::is_down(status)) failures += base::concat("; ", status.message());
  }
  if (failures.empty()) return "The source takes writes again";
  return "Some nodes of the source may stay paused, so send them CLIENT UNPAUSE" + failures;
}

}  // namespace kvorum::ctl
