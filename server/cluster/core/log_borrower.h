// Fetches committed records that the archive needs, and this node's log lacks, from the other
// members. The one that has them may be unable to upload them: a witness, a learner, or a node
// without the option archive. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "server/cluster/core/standings.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/turn_clock.h"

namespace kvorum::server {

class LogBorrower {
 public:
  LogBorrower(const ClusterView& cluster, const Standings& standings, const TurnClock& clock)
      : cluster_(cluster), standings_(standings), clock_(clock) {}

  // See ClusterStorage::borrow_log(). REQUIRES: the cluster has started.
  [[nodiscard]] absl::StatusOr<std::string> borrow(storage::Lsn first, storage::Lsn last);
  void receive(storage::NodeId from, const peer::LogRecords& answer);
  void tick();

 private:
  // One batch of records.
  struct Loan {
    storage::Lsn first, next, last;
    int64_t progress_us = 0;   // monotonic, like `asked_us`
    std::string records = {};  // from `first` to just before `next`
    std::set<storage::NodeId> lacking = {};
    storage::NodeId asked = storage::kNobody;  // its answer is awaited
    int64_t asked_us = 0;
    size_t unanswered = 0;  // requests; the members take turns

    [[nodiscard]] bool is_complete() const;
  };

  // False: no member is left that could be asked.
  bool ask_next_member();
  void ask(storage::NodeId member);
  [[nodiscard]] bool absent_member_has(storage::Lsn record) const;

  const ClusterView& cluster_;
  const Standings& standings_;
  const TurnClock& clock_;
  std::optional<Loan> loan_;
  int64_t wanted_us_ = 0;  // the last call of borrow(); monotonic
};

}  // namespace kvorum::server
