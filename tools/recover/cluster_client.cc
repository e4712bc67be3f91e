#include "tools/recover/cluster_client.h"

#include <algorithm>
#include <array>
#include <set>
#include <thread>
#include <utility>

#include "base/text.h"
#include "resp/request.h"
#include "storage/keyspace/hash_slot.h"
#include "tools/client/replies.h"

namespace kvorum::tools {
namespace {

bool is_transient(const resp::Reply& reply) {
  constexpr std::array<std::string_view, 6> kErrors = {"TRYAGAIN", "CLUSTERDOWN", "LOADING",
                                                       "BUSY ",    "TIMEOUT",     "NOREPLICAS"};
  return std::ranges::any_of(kErrors, [&](auto error) { return has_error(reply, error); });
}

size_t slot_of(const KeyRequest& request) { return storage::hash_slot(request.words[1]); }

absl::Status with_address(const std::string& address, const absl::Status& status) {
  if (status.ok()) return status;
  return {status.code(), base::concat(address, ": ", status.message())};
}

}  // namespace

ClusterClient::ClusterClient(client::ServerOptions server, std::chrono::seconds timeout,
                             std::function<void(std::string_view)> say)
    : server_(std::move(server)),
      has_tls_name_(!server_.tls_name.empty()),
      timeout_(timeout),
      say_(std::move(say)),
      addresses_{server_.address} {}

absl::StatusOr<resp::Reply> ClusterClient::Node::ask(const std::vector<std::string>& command) {
  std::string request;
  resp::append_request(request, std::vector<std::string_view>(command.begin(), command.end()));
  std::vector<resp::Reply> replies;
  if (absl::Status status = connection.exchange(request, 1, replies); !status.ok()) return status;
  return std::move(replies.front());
}

absl::Status ClusterClient::open() {
  if (absl::Status status = client::complete_server(server_); !status.ok()) return status;
  const auto node = connect(server_.address);
  const auto time = node.ok() ? (*node)->ask({"TIME"}) : node.status();
  if (!time.ok()) return with_address(server_.address, time.status());
  if (time->elements.size() == 2) {
    const auto part = [&](size_t i) -> int64_t {
      return base::parse_integer<uint32_t>(time->elements[i].text).value_or(0);
    };
    clock_ahead_ms_ += part(0) * 1000 + part(1) / 1000 - unix_ms();
  }
  // This node may die during the download, which can take hours.
  const auto members = (*node)->ask({"MEMBER", "LIST"});
  if (!members.ok()) return with_address(server_.address, members.status());
  for (const resp::Reply& member : members->elements) {
    const std::string address = client::field(member, "address").text;
    if (members->elements.size() > 1 && address != server_.address) addresses_.push_back(address);
  }
  return absl::OkStatus();
}

void ClusterClient::keep(uint64_t lsn) {
  for (const std::string& address : addresses_) {
    const auto node = connect(address);
    const auto reply = node.ok() ? (*node)->ask({"CONFIG", "SET", "keep-lsn", std::to_string(lsn)})
                                 : node.status();
    // A node that lacks the moment is not the source.
    if (reply.ok() && (!has_error(*reply) || has_error(*reply, "NOLSN"))) continue;
    if (!reply.ok()) nodes_.erase(address);
    say_(base::concat(address, " was not told to keep lsn ", lsn, " (",
                      reply.ok() ? reply->text : std::string(reply.status().message()),
                      "): if the source is its data directory, these writes may cause a snapshot "
                      "that removes that moment"));
  }
}

int64_t ClusterClient::unix_ms() const {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count() + clock_ahead_ms_;
}

absl::StatusOr<ClusterClient::Node*> ClusterClient::connect(const std::string& address) {
  const auto [place, is_new] = nodes_.try_emplace(address, timeout_);
  absl::Status status = is_new ? log_in(place->second, address) : absl::OkStatus();
  if (status.ok()) return &place->second;
  nodes_.erase(place);
  return status;
}

absl::Status ClusterClient::log_in(Node& node, const std::string& address) const {
  client::ServerOptions server = server_;
  server.address = address;
  if (absl::Status status = client::split_address(server); !status.ok()) return status;
  if (!has_tls_name_) server.tls_name = server.host;
  if (absl::Status status = node.connection.open(server); !status.ok()) return status;
  const std::vector<std::string> command = server.login_command();
  const auto reply = node.ask(command);
  if (!reply.ok()) {
    return absl::UnavailableError(base::concat(
        reply.status().message(), server.tls ? "" : " (if that is a TLS port, give --tls)"));
  }
  if (has_error(*reply, "NOAUTH")) {
    return absl::UnauthenticatedError(base::concat(
        "it needs a password: set ", server.password_variable(), ", or give --password-file"));
  }
  if (!has_error(*reply) || command.front() != "AUTH") return absl::OkStatus();
  if (is_transient(*reply)) return absl::UnavailableError(reply->text);
  return absl::UnauthenticatedError("it refuses the login: " + reply->text);
}

absl::Status ClusterClient::exchange(const std::string& address, int database,
                                     const std::vector<KeyRequest*>& requests,
                                     std::vector<resp::Reply>& replies) {
  const auto node = connect(address);
  if (!node.ok()) return node.status();
  // Not pipelined: after a refused SELECT the keys would be written into the wrong database.
  if ((*node)->database != database) {
    const auto reply = (*node)->ask({"SELECT", std::to_string(database)});
    if (!reply.ok()) return reply.status();
    if (has_error(*reply)) {
      replies.assign(requests.size(), *reply);
      return absl::OkStatus();
    }
    (*node)->database = database;
  }
  std::string bytes;
  for (const KeyRequest* request : requests) resp::append_request(bytes, request->words);
  return (*node)->connection.exchange(bytes, requests.size(), replies);
}

// Not by ROLE: in a cluster that follows a Redis that names the Redis, which must get no keys.
std::string ClusterClient::find_leader(const std::string& address) {
  const auto node = connect(address);
  const auto members = node.ok() ? (*node)->ask({"MEMBER", "LIST"}) : node.status();
  if (!members.ok()) nodes_.erase(address);
  if (!members.ok() || is_transient(*members)) return address;
  if (members->elements.size() < 2) return "";
  for (const resp::Reply& member : members->elements) {
    if (client::field(member, "role").text != "leader") continue;
    const std::string leader = client::field(member, "address").text;
    // The node may have been elected since it refused, so it gets a second chance.
    return leader == address && !refusing_leaders_.insert(address).second ? "" : leader;
  }
  return address;
}

void ClusterClient::route(const KeyRequest& request, const std::string& address) {
  routes_[slot_of(request)] = address;
  if (std::ranges::count(addresses_, address) == 0) addresses_.push_back(address);
}

// Another node will say who serves its slots now.
void ClusterClient::avoid(const std::string& address) {
  std::erase_if(routes_, [&](const auto& each) { return each.second == address; });
  std::erase(addresses_, address);
  addresses_.push_back(address);
}

absl::Status ClusterClient::attempt(const std::string& address, int database,
                                    const std::vector<KeyRequest*>& requests) {
  std::vector<resp::Reply> replies;
  absl::Status status = exchange(address, database, requests, replies);
  const auto any_error = [&](std::string_view error) {
    return std::ranges::any_of(replies, [&](const auto& each) { return has_error(each, error); });
  };
  if (!status.ok() || any_error("ERR Protocol error")) nodes_.erase(address);
  if (!status.ok() || any_error("CLUSTERDOWN")) avoid(address);
  const std::string leader = any_error("READONLY") ? find_leader(address) : "";
  for (size_t i = 0; i < replies.size(); ++i) {
    resp::Reply& reply = replies[i];
    if (has_error(reply, "MOVED ")) {
      route(*requests[i], reply.text.substr(reply.text.rfind(' ') + 1));
    } else if (has_error(reply, "READONLY") && !leader.empty()) {
      route(*requests[i], leader);
    } else if (!is_transient(reply)) {
      requests[i]->reply = std::move(reply);
      continue;
    }
    if (status.ok()) status = absl::UnavailableError(reply.text);
  }
  return with_address(address, status);
}

absl::Status ClusterClient::send(int database, std::vector<KeyRequest*> requests) {
  // Redirections, to the key's shard and then to its leader, are no reason to wait.
  constexpr int kRoundsWithoutPause = 2;
  std::chrono::steady_clock::time_point deadline;
  std::set<std::string> said;
  for (int failed_rounds = 0; !requests.empty();) {
    std::map<std::string, std::vector<KeyRequest*>> by_node;
    for (KeyRequest* request : requests) {
      const auto found = routes_.find(slot_of(*request));
      by_node[found == routes_.end() ? addresses_.front() : found->second].push_back(request);
    }
    absl::Status obstacle;
    for (const auto& [address, group] : by_node) {
      absl::Status status = attempt(address, database, group);
      if (absl::IsUnauthenticated(status)) return status;
      // A node that cannot be reached says more than the redirection to it.
      if (!status.ok() && (obstacle.ok() || !nodes_.contains(address))) obstacle = status;
    }
    if (std::erase_if(requests, [](const auto* each) { return each->reply.has_value(); }) > 0) {
      failed_rounds = 0;
      continue;
    }
    const auto now = std::chrono::steady_clock::now();
    if (++failed_rounds == 1) deadline = now + timeout_;
    if (now >= deadline) return obstacle;
    if (failed_rounds <= kRoundsWithoutPause) continue;
    if (said.insert(std::string(obstacle.message())).second) {
      say_(base::concat("waiting: ", obstacle.message()));
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  return absl::OkStatus();
}

}  // namespace kvorum::tools
