#include "tools/ctl/node_client.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text.h"
#include "resp/request.h"
#include "tools/client/replies.h"

namespace kvorum::ctl {
namespace {

// Longer than a command waits for a leader, by default.
constexpr std::chrono::seconds kReplyTimeout{7};

using client::field;

ClusterState::Member member_of(const resp::Reply& map) {
  return {.id = field(map, "id").integer,
          .role = field(map, "role").text,
          .state = field(map, "state").text,
          .address = field(map, "address").text,
          .witness = field(map, "witness").text == "yes",
          .stays_learner =
              field(map, "role").text == "learner" && field(map, "promotion").text == "none"};
}

ListedShard shard_of(const resp::Reply& map) {
  ListedShard shard{.id = field(map, "id").text,
                    .leader = field(map, "leader").text,
                    .slots = field(map, "slots").text,
                    .link = field(map, "link").text,
                    .error = field(map, "error").text,
                    .drained = field(map, "drained").integer != 0,
                    .differs = field(map, "differs").text};
  for (const resp::Reply& move : field(map, "moves").elements) {
    shard.moves.push_back({.to = field(move, "to").text,
                           .state = field(move, "state").text,
                           .error = field(move, "error").text,
                           .percent = field(move, "percent").integer});
  }
  return shard;
}

}  // namespace

NodeClient::NodeClient(std::string address)
    : address_(std::move(address)),
      connection_(std::make_unique<client::Connection>(kReplyTimeout)) {}

absl::StatusOr<NodeClient> NodeClient::open(client::ServerOptions login,
                                            const std::string& address) {
  NodeClient node(address);
  absl::Status status = node.connect(login);
  if (status.ok()) status = node.ask(login.login_command()).status();
  // A node that is forming its cluster refuses PING, but answers INFO. So does one that waits for
  // the raise of an old format, whose members may have to be changed first.
  const bool awaits_raise = error_word(status) == "LOADING" && node.ask({"MEMBER", "LIST"}).ok();
  if (!status.ok() && error_word(status) != "CLUSTERDOWN" && !awaits_raise) return status;
  return node;
}

absl::StatusOr<bool> NodeClient::needs_login(client::ServerOptions login,
                                             const std::string& address) {
  NodeClient node(address);
  absl::Status status = node.connect(login);
  if (status.ok()) status = node.ask({"PING"}).status();
  if (status.ok()) return false;
  if (error_word(status) == "NOAUTH" || error_word(status) == "NOPERM") return true;
  return status;
}

absl::Status NodeClient::connect(client::ServerOptions& login) {
  login.address = address_;
  absl::Status status = client::complete_server(login);
  if (!status.ok()) return status;
  return client::prefixed(address_ + ": ", connection_->open(login));
}

absl::StatusOr<resp::Reply> NodeClient::ask(const Command& command) {
  std::string request;
  const std::vector<std::string_view> words(command.begin(), command.end());
  resp::append_request(request, words);
  return receive(request);
}

absl::StatusOr<resp::Reply> NodeClient::receive(std::string_view request) {
  std::vector<resp::Reply> replies;
  if (const absl::Status status = connection_->exchange(request, 1, replies); !status.ok()) {
    return absl::UnavailableError(base::concat(address_, ": ", status.message()));
  }
  resp::Reply& reply = replies.front();
  if (reply.type != resp::Reply::Type::kError) return std::move(reply);
  return status_of_reply(address_, reply.text);
}

absl::StatusOr<std::string> NodeClient::read_option(const std::string& name) {
  const absl::StatusOr<resp::Reply> reply = ask({"CONFIG", "GET", name});
  if (!reply.ok()) return reply.status();
  return reply->elements.empty() ? std::string() : reply->elements.back().text;
}

// CONFIG may be renamed or denied. INFO then has write-quorum, but not min-replicas-to-write.
absl::Status NodeClient::read_min_voters(ClusterState& cluster) {
  const auto number = [](std::string_view text) {  // 0 for a word, such as "majority"
    return base::parse_integer<int64_t>(text).value_or(0);
  };
  const absl::StatusOr<std::string> quorum = read_option("write-quorum");
  const auto replicas = quorum.ok() ? read_option("min-replicas-to-write") : quorum;
  if (replicas.ok()) cluster.min_voters = std::max(number(*quorum), number(*replicas) + 1);
  if (!absl::IsFailedPrecondition(replicas.status())) return replicas.status();
  cluster.min_voters_error = base::view(replicas.status().message());
  const absl::StatusOr<resp::Reply> info = ask({"INFO", "quorum"});
  if (info.ok()) cluster.min_voters = std::max<int64_t>(info_number(*info, "write_quorum"), 1);
  return absl::IsFailedPrecondition(info.status()) ? absl::OkStatus() : info.status();
}

absl::StatusOr<ClusterState> NodeClient::read_cluster() {
  const absl::StatusOr<resp::Reply> list = ask({"MEMBER", "LIST"});
  if (!list.ok()) return list.status();
  ClusterState cluster;
  for (const resp::Reply& each : list->elements) cluster.members.push_back(member_of(each));
  using Member = ClusterState::Member;
  // A node that cannot reach the leader answers by itself, and knows nothing of the others.
  if (std::ranges::count(cluster.members, "leader", &Member::role) == 0 ||
      std::ranges::count(cluster.members, "unknown", &Member::state) != 0) {
    return no_leader_error(address_, "it has no leader");
  }
  if (absl::Status status = read_min_voters(cluster); !status.ok()) return status;
  const absl::StatusOr<Declared> declared = read_declared();
  if (!declared.ok()) return declared.status();
  cluster.follows_peers = declared->follows_peers;
  return cluster;
}

absl::StatusOr<NodeClient::Declared> NodeClient::read_declared() {
  const absl::StatusOr<resp::Reply> info = ask({"INFO", "quorum"});
  if (absl::IsFailedPrecondition(info.status())) {  // INFO may be renamed or denied
    const absl::StatusOr<std::string> follows = read_option("members-follow-peers");
    // Without CONFIG no list can be declared, so MEMBER is the only way left.
    if (absl::IsFailedPrecondition(follows.status())) return Declared();
    if (!follows.ok()) return follows.status();
    return Declared{.follows_peers = *follows == "yes"};
  }
  if (!info.ok()) return info.status();
  if (info_field(*info, "node_role") == "removed")  // its INFO lacks these fields
    return no_leader_error(address_, "it is no longer a member");
  const std::string equal = info_field(*info, "members_equal_peers");
  return Declared{!equal.empty(), equal == "yes", info_field(*info, "members_wait_reason")};
}

absl::StatusOr<std::string> NodeClient::read_shard_state() {
  const absl::StatusOr<resp::Reply> info = ask({"INFO", "shards"});
  if (!info.ok()) return info.status();
  return info_field(*info, "shard_state");
}

std::string info_field(const resp::Reply& info, std::string_view name) {
  for (const std::string_view line : base::split(info.text, "\r\n")) {
    if (line.substr(0, line.find(':')) == name) return std::string(line.substr(line.find(':') + 1));
  }
  return {};
}

int64_t info_number(const resp::Reply& info, std::string_view name) {
  return base::parse_integer<int64_t>(info_field(info, name)).value_or(0);
}

absl::StatusOr<ShardList> NodeClient::read_shards() {
  const absl::StatusOr<resp::Reply> list = ask({"SHARD", "LIST"});
  if (!list.ok()) return list.status();
  ShardList shards;
  for (const resp::Reply& each : list->elements) shards.push_back(shard_of(each));
  return shards;
}

absl::StatusOr<int64_t> NodeClient::count_keys(const storage::SlotSet& slots) {
  std::string requests;
  for (size_t slot = 0; slot < slots.size(); ++slot) {
    if (!slots[slot]) continue;
    const std::string number = std::to_string(slot);
    const std::vector<std::string_view> words = {"CLUSTER", "COUNTKEYSINSLOT", number};
    resp::append_request(requests, words);
  }
  std::vector<resp::Reply> replies;
  if (absl::Status status = connection_->exchange(requests, slots.count(), replies); !status.ok())
    return absl::UnavailableError(base::concat(address_, ": ", status.message()));
  int64_t keys = 0;
  for (const resp::Reply& reply : replies) {
    if (reply.type == resp::Reply::Type::kError) return status_of_reply(address_, reply.text);
    keys += reply.integer;
  }
  return keys;
}

absl::StatusOr<resp::Reply> ask_once(const client::ServerOptions& login, const std::string& address,
                                     const Command& command) {
  absl::StatusOr<NodeClient> node = NodeClient::open(login, address);
  return node.ok() ? node->ask(command) : node.status();
}

absl::StatusOr<ReachedCluster> reach_cluster(const client::ServerOptions& login,
                                             const std::vector<std::string>& addresses) {
  absl::Status out_of_service, unanswered, refusal;
  for (const std::string& address : addresses) {
    absl::StatusOr<NodeClient> node = NodeClient::open(login, address);
    absl::StatusOr<ClusterState> state = node.ok() ? node->read_cluster() : node.status();
    if (state.ok()) return ReachedCluster{*std::move(node), *std::move(state)};
    (is_out_of_service(state.status())     ? out_of_service
     : absl::IsUnavailable(state.status()) ? unanswered
                                           : refusal)
        .Update(state.status());
  }
  refusal.Update(unanswered);
  if (absl::IsInvalidArgument(refusal)) return refusal;  // such as a missing password file
  return refusal.ok() ? out_of_service : client::prefixed("could not ask ", refusal);
}

}  // namespace kvorum::ctl
