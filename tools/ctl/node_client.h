// A connection to one node, logged in. Every call blocks. Errors begin with the node's address;
// failures.h tells their kinds apart.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/shards/slot_set.h"
#include "tools/client/connection.h"
#include "tools/ctl/failures.h"
#include "tools/ctl/member_plan.h"
#include "tools/ctl/shard_list.h"

namespace kvorum::ctl {

class NodeClient {
 public:
  // Reads the password anew, as its file may have been replaced.
  [[nodiscard]] static absl::StatusOr<NodeClient> open(client::ServerOptions login,
                                                       const std::string& address);
  [[nodiscard]] static absl::StatusOr<bool> needs_login(client::ServerOptions login,
                                                        const std::string& address);

  // An error reply is an error.
  [[nodiscard]] absl::StatusOr<resp::Reply> ask(const Command& command);
  // Sends `request`, if any, and reads one reply.
  [[nodiscard]] absl::StatusOr<resp::Reply> receive(std::string_view request = {});
  // Empty if the option is hidden.
  [[nodiscard]] absl::StatusOr<std::string> read_option(const std::string& name);
  // An error unless the answer is the leader's.
  [[nodiscard]] absl::StatusOr<ClusterState> read_cluster();
  // What INFO says about members-follow-peers.
  struct Declared {
    bool follows_peers = false, equal = false;
    std::string wait_reason = {};  // only from the leader
  };
  [[nodiscard]] absl::StatusOr<Declared> read_declared();
  // `shard_state` of INFO. Empty: the cluster is not a shard.
  [[nodiscard]] absl::StatusOr<std::string> read_shard_state();
  [[nodiscard]] absl::StatusOr<ShardList> read_shards();
  // By CLUSTER COUNTKEYSINSLOT.
  [[nodiscard]] absl::StatusOr<int64_t> count_keys(const storage::SlotSet& slots);

  [[nodiscard]] const std::string& address() const { return address_; }

 private:
  explicit NodeClient(std::string address);
  // Also completes `login`.
  [[nodiscard]] absl::Status connect(client::ServerOptions& login);
  [[nodiscard]] absl::Status read_min_voters(ClusterState& cluster);

  std::string address_;
  std::unique_ptr<client::Connection> connection_;
};

// Empty if that reply of INFO lacks it.
[[nodiscard]] std::string info_field(const resp::Reply& info, std::string_view name);
// 0 if the field is missing.
[[nodiscard]] int64_t info_number(const resp::Reply& info, std::string_view name);

// On a connection of its own.
[[nodiscard]] absl::StatusOr<resp::Reply> ask_once(const client::ServerOptions& login,
                                                   const std::string& address,
                                                   const Command& command);

struct ReachedCluster {
  NodeClient node;
  ClusterState state;
};

// Through the first node that has a leader. The error is_out_of_service() only if that of each node
// is. Otherwise it begins with "could not ask", which the chart's members.sh looks for.
[[nodiscard]] absl::StatusOr<ReachedCluster> reach_cluster(
    const client::ServerOptions& login, const std::vector<std::string>& addresses);

}  // namespace kvorum::ctl
