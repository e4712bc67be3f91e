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
  return {field(map, "id").integer, field(map, "role").text, field(map, "state").text,
          field(map, "address").text};
}

ListedShard shard_of(const resp::Reply& map) {
  ListedShard shard{.id = field(map, "id").text,
                    .leader = field(map, "leader").text,
                    .slots = field(map, "slots").text,
                    .link = field(map, "link").text,
                    .error = field(map, "error").text,
                    .drained = field(map, "drained").integer != 0};
  for (const resp::Reply& move : field(map, "moves").elements) {
    shard.moves.push_back({.to = field(move, "to").text,
                           .state = field(move, "state").text,
                           .error = field(move, "error").text,
                           .percent = field(move, "percent").integer});
  }
  return shard;
}

absl::StatusCode code_of_error(std::string_view text) {
  if (text.starts_with("WRONGPASS")) return absl::StatusCode::kUnauthenticated;
  const bool refused =
      text.starts_with("ERR") || text.starts_with("NOPERM") || text.starts_with("NOAUTH");
  return refused ? absl::StatusCode::kFailedPrecondition : absl::StatusCode::kUnavailable;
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
  if (!status.ok()) return status;
  return node;
}

absl::StatusOr<bool> NodeClient::needs_login(client::ServerOptions login,
                                             const std::string& address) {
  NodeClient node(address);
  absl::Status status = node.connect(login);
  if (status.ok()) status = node.ask({"PING"}).status();
  if (status.ok() || absl::IsFailedPrecondition(status))
    return base::view(status.message()).starts_with(address + ": NOAUTH");
  return status;
}

absl::Status NodeClient::connect(client::ServerOptions& login) {
  login.address = address_;
  absl::Status status = client::complete_server(login);
  if (!status.ok()) return status;
  status = connection_->open(login);
  return status.ok() ? status
                     : absl::UnavailableError(base::concat(address_, ": ", status.message()));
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
  return absl::Status(code_of_error(reply.text), base::concat(address_, ": ", reply.text));
}

absl::StatusOr<std::string> NodeClient::read_option(const std::string& name) {
  const absl::StatusOr<resp::Reply> reply = ask({"CONFIG", "GET", name});
  if (absl::IsFailedPrecondition(reply.status())) return std::string();
  if (!reply.ok()) return reply.status();
  return reply->elements.empty() ? std::string() : reply->elements.back().text;
}

// If CONFIG is renamed, the leader itself still refuses a removal below its write quorum.
absl::StatusOr<int64_t> NodeClient::read_number_option(const std::string& name) {
  const absl::StatusOr<std::string> value = read_option(name);
  if (!value.ok()) return value.status();
  return base::parse_integer<int64_t>(*value).value_or(0);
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
    return absl::UnavailableError(base::concat(address_, ": it has no leader"));
  }
  const absl::StatusOr<int64_t> quorum = read_number_option("write-quorum");
  if (!quorum.ok()) return quorum.status();
  const absl::StatusOr<int64_t> replicas = read_number_option("min-replicas-to-write");
  if (!replicas.ok()) return replicas.status();
  cluster.min_voters = std::max(*quorum, *replicas + 1);
  const absl::StatusOr<Declared> declared = read_declared();
  if (!declared.ok()) return declared.status();
  cluster.follows_peers = declared->follows_peers;
  return cluster;
}

absl::StatusOr<NodeClient::Declared> NodeClient::read_declared() {
  const absl::StatusOr<resp::Reply> info = ask({"INFO", "quorum"});
  if (absl::IsFailedPrecondition(info.status())) return Declared();  // INFO may be renamed
  if (!info.ok()) return info.status();
  if (info_field(*info, "node_role") == "removed")  // its INFO lacks these fields
    return absl::UnavailableError(base::concat(address_, ": it is no longer a member"));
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

bool accepts_connections(const std::string& address) {
  client::ServerOptions plain;
  plain.address = address;
  return client::complete_server(plain).ok() && client::Connection(kReplyTimeout).open(plain).ok();
}

absl::StatusOr<ReachedCluster> reach_cluster(const client::ServerOptions& login,
                                             const std::vector<std::string>& addresses) {
  absl::Status unavailable, refusal;
  for (const std::string& address : addresses) {
    absl::StatusOr<NodeClient> node = NodeClient::open(login, address);
    absl::StatusOr<ClusterState> state = node.ok() ? node->read_cluster() : node.status();
    if (state.ok()) return ReachedCluster{*std::move(node), *std::move(state)};
    (absl::IsUnavailable(state.status()) ? unavailable : refusal).Update(state.status());
  }
  return refusal.ok() ? unavailable : refusal;
}

}  // namespace kvorum::ctl
