// Warns when the option `peers` no longer lists the members. The log's members are in force, but a
// node that starts empty has only its list. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/cluster/view/cluster_view.h"
#include "server/engine/host/host.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

class PeersCheck {
 public:
  PeersCheck(const ClusterView& cluster, Host& host, const Options& options)
      : cluster_(cluster), host_(host), options_(options) {}

  // `reported`: the lsn of the newest membership that peers have told of. REQUIRES: the cluster has
  // started; the first call is at its start.
  void tick(int64_t now_us, storage::Lsn reported);

 private:
  bool is_member_with_others() const;
  std::vector<PeerAddress> list_to_use(const std::vector<PeerAddress>& configured) const;
  bool fits(std::vector<PeerAddress> configured, const std::vector<PeerAddress>& wanted) const;

  const ClusterView& cluster_;
  Host& host_;
  const Options& options_;
  // This process did not start as a member, so its list may name nodes that are yet to be added.
  std::optional<bool> joins_;
  std::set<storage::NodeId> seen_members_;  // at any check so far
  int64_t next_check_us_ = 0;               // monotonic
  // Lists to use; empty: none.
  std::string found_;   // by the last check
  std::string logged_;  // since `peers` last fitted
};

}  // namespace kvorum::server
