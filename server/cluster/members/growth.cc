#include "server/cluster/members/growth.h"

#include "base/check.h"
#include "base/text.h"
#include "server/engine/host/next_start.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/options/membership_options.h"

namespace kvorum::server {

std::string missing_for_growth(const Options& options) {
  std::string missing;
  const auto add = [&](std::string_view name) {
    missing += base::concat(missing.empty() ? "" : ", ", name);
  };
  if (options.cluster_id.empty()) add("cluster-id");
  // Without a secret anybody could pose as a node, and would need no password.
  if (options.cluster_secret.empty()) add("cluster-secret");
  // With only itself in the list, a node that has lost its disk would start as a standalone one.
  // A declared list has to be able to undo a growth.
  if (options.peers.size() < (options.members_follow_peers ? 1U : 2U))
    add("peers (this node and the others, each as id=host:port)");
  return missing;
}

absl::StatusOr<replication::Membership> first_membership(const Options& options,
                                                         replication::Membership standalone) {
  CHECK(standalone.members.size() == 1);
  if (const std::string missing = missing_for_growth(options); !missing.empty()) {
    return absl::FailedPreconditionError(base::concat(
        "this is a standalone node; before it can grow, CONFIG SET has to give it ", missing));
  }
  if (!lists_itself(options))
    return absl::FailedPreconditionError("the option peers does not list this node");
  const replication::Membership configured = configured_membership(options);
  if (configured.write_quorum.needed(1) > 1) {
    return absl::FailedPreconditionError(
        base::concat("write-quorum is ", options.write_quorum,
                     ", which this node cannot reach while the others catch up"));
  }
  copy_to_membership(options, standalone);
  standalone.members.front().address = configured.find(standalone.members.front().id)->address;
  return standalone;
}

absl::Status check_next_start(Host& host, bool standalone) {
  const std::string why = why_next_start_forgets(host, [standalone](const Options& saved) {
    const std::string missing = standalone ? missing_for_growth(saved) : "";
    return missing.empty() && !lists_others(saved) ? "the other nodes in peers" : missing;
  });
  return why.empty() ? absl::OkStatus() : absl::FailedPreconditionError(why);
}

}  // namespace kvorum::server
