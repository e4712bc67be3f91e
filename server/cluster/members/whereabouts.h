// If `peers` has another address than the log for each member that it lists, this node may be a
// copy whose original still runs at those of the log. Or the list is only outdated, or spelt anew.
// This finds out that it is no copy. docs/internals/replication.md, Copies. Belongs to the loop.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "server/cluster/links/start_probe.h"
#include "server/cluster/members/declared_change.h"
#include "server/cluster/view/cluster_view.h"

namespace kvorum::server {

class Whereabouts {
 public:
  Whereabouts(const ClusterView& cluster, StartProbe& probe, Host& host)
      : cluster_(cluster), probe_(probe), host_(host) {}

  // True if the addresses of `members` must not be dialled.
  [[nodiscard]] bool may_be_copy(const replication::Membership& members, DeclaredList list) const {
    return !is_original_ && all_addresses_differ(members, list);
  }
  // This node itself, or one of this cluster that has dialled it and proven the secret.
  void note_process(const peer::Hello& hello);
  [[nodiscard]] bool knows_process(uint64_t start) const;
  // True at the moment when it turns out to be no copy. REQUIRES: the cluster has started.
  bool tick(DeclaredList list, int64_t now_us);

 private:
  struct Process {
    uint64_t start = 0;
    StartProbe::Answer found = nullptr;  // at its address in the log
    int64_t next_probe_us = 0;
  };

  void warn_if_stranded(int64_t now_us);
  bool is_at_logged_address(const replication::Member& member, int64_t now_us);

  const ClusterView& cluster_;
  StartProbe& probe_;
  Host& host_;
  std::map<storage::NodeId, Process> processes_;
  std::optional<int64_t> unsure_since_us_;
  bool has_warned_ = false;
  bool is_original_ = false;  // for the life of this process
};

}  // namespace kvorum::server
