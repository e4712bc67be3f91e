// With the option members-follow-peers, each node tells the others a digest of its `peers`, and the
// leader changes the members until they equal its own list. Belongs to the loop.
//
// Files reach the nodes at different times, and one may never get the new list. So the leader acts
// only while a majority of the voters has its list, and more connected members have it than another
// one. docs/internals/replication.md, Declared members.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cluster/core/replica_driver.h"
#include "server/cluster/core/standings.h"
#include "server/cluster/core/succession.h"
#include "server/cluster/members/declared_change.h"
#include "server/cluster/members/whereabouts.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/host/host.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

class DeclaredMembers {
 public:
  // Returns the membership with this learner; see Cluster::with_member().
  using AddMember = std::function<absl::StatusOr<replication::Membership>(const PeerAddress&)>;

  DeclaredMembers(const ClusterView& cluster, ReplicaDriver& driver, Standings& standings,
                  Succession& succession, const Whereabouts& whereabouts, Host& host,
                  const Options& options, const TurnClock& clock, const RecordLog& log,
                  AddMember add_member)
      : cluster_(cluster),
        driver_(driver),
        standings_(standings),
        succession_(succession),
        whereabouts_(whereabouts),
        host_(host),
        options_(options),
        clock_(clock),
        log_(log),
        add_member_(std::move(add_member)) {}

  // REQUIRES, for all methods: the cluster has started.
  void tick();
  // Refuses a MEMBER command that the list would undo. `address`: nullopt for a removal.
  [[nodiscard]] absl::Status check_command(storage::NodeId id,
                                           std::optional<std::string_view> address);
  // Whether the members that this node knows are those of its list.
  [[nodiscard]] bool members_equal_list() const {
    return equals_declared(cluster_.membership(), list_);
  }
  // At the leader: why it makes no change. Empty: nothing is in the way.
  [[nodiscard]] const std::string& waits_for() const { return waits_for_; }

 private:
  void read_list();
  [[nodiscard]] DeclaredFacts facts() const;
  [[nodiscard]] uint64_t digest_at(storage::NodeId id) const;
  [[nodiscard]] storage::NodeId voter_with_newer_list() const;
  void hand_over_if_list_is_old();
  [[nodiscard]] absl::Status check_agreement(const DeclaredFacts& known) const;
  [[nodiscard]] absl::StatusOr<replication::Membership> next_membership();
  void note_wait(std::string_view reason);

  const ClusterView& cluster_;
  ReplicaDriver& driver_;
  Standings& standings_;
  Succession& succession_;
  const Whereabouts& whereabouts_;
  Host& host_;
  const Options& options_;
  const TurnClock& clock_;
  const RecordLog& log_;
  const AddMember add_member_;
  std::vector<std::string> read_peers_;  // the option, as `list_` has it
  std::vector<PeerAddress> list_;        // empty: nothing is declared
  // Monotonic. Since then this node leads, and the members agree with `list_` without a break.
  std::optional<int64_t> agreed_since_us_;
  int64_t next_comparison_us_ = 0;  // monotonic
  bool was_outvoted_ = false;       // at the last one, by voter_with_newer_list()
  std::string waits_for_;
  std::optional<int64_t> log_wait_at_us_;  // monotonic; unless `waits_for_` is logged already
};

}  // namespace kvorum::server
