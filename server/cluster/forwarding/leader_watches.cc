#include "server/cluster/forwarding/leader_watches.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"

namespace kvorum::server {

bool LeaderWatches::would_meet_ended_watches(const ForwardedCommand& command) const {
  if (keys_at_leader_ == 0) return false;
  const WatchSet* set = command.extras == nullptr ? nullptr : command.extras->watches.set.get();
  return set == nullptr ? command.settings.transaction : set != set_at_leader_.lock().get();
}

void LeaderWatches::sending(const ForwardedCommand& command) {
  if (command.watch == ForwardedCommand::Watch::kEnds) {
    keys_at_leader_ = 0;
  } else if (const WatchSpan& span = command.extras->watches; span.begin <= keys_at_leader_) {
    set_at_leader_ = span.set;
    keys_at_leader_ = std::max(keys_at_leader_, span.end);
  }
}

std::string_view LeaderWatches::answered(const ForwardedCommand& watch, std::string_view reply) {
  const WatchSpan& span = watch.extras->watches;
  const bool renews = watch.watch == ForwardedCommand::Watch::kRenews;
  if (reply.starts_with('-')) {
    keys_at_leader_ = 0;
    // delivering() decides about a WATCH that has found no leader.
    const bool can_retry = has_error_code(reply, RefusalKind::kNoLeader) ||
                           (renews && has_error_code(reply, RefusalKind::kTryAgain));
    if (!can_retry) span.set->lose();
    return reply;
  }
  // A renewal is answered with OK. Then every change counts that this node has noted.
  const std::string_view number = reply.substr(1, reply.find('\r') - 1);
  const storage::Lsn since{base::parse_integer<uint64_t>(number).value_or(0)};
  span.set->set_start(span.begin, span.end, since, /*may_be_cut=*/false);
  return "+OK\r\n";
}

void LeaderWatches::delivering(const ForwardedCommand& watch) {
  if (!has_error_code(watch.answer, RefusalKind::kNoLeader)) return;
  const WatchSpan& span = watch.extras->watches;
  const auto concerns_watches = [](const ForwardedCommand& each) {
    return each.watch != ForwardedCommand::Watch::kNone;
  };
  if (queue_.any_from(1, concerns_watches)) return span.set->lose();
  // No leader got this WATCH, and the client sees the error before it sends its transaction.
  span.set->keep_first(span.begin);
  session_.forwarding.watches = span.begin > 0;
}

// True if the leader has watched every key without a gap since the client's WATCH.
bool LeaderWatches::leader_alone_decides(const ForwardedCommand& exec) const {
  const WatchSet* set = exec.extras == nullptr ? nullptr : exec.extras->watches.set.get();
  return set == nullptr || (keys_at_leader_ >= set->size() && exec.extras->renewals == 0);
}

bool LeaderWatches::must_answer_nil(const ForwardedCommand& exec) const {
  if (leader_alone_decides(exec)) return false;
  constexpr int kMostRenewals = 16;  // a leader may answer each of them with -TRYAGAIN
  const WatchSet& set = *exec.extras->watches.set;
  if (set.lost() || exec.extras->renewals > kMostRenewals) return true;
  // Only a committed change counts here. An uncommitted one means that this node leads, and then
  // the renewal waits for its commit.
  const storage::Lsn change = set.first_change();
  if (change != storage::Lsn{0} && change <= node_.log().commit().lsn) return true;
  if (!is_renewed(exec)) return false;
  // With a full disk this node will not see the records that it lacks.
  return has_applied_renewal() ? any_stays_expired(set) : node_.log().disk().full();
}

bool LeaderWatches::is_renewed(const ForwardedCommand& exec) const {
  return &exec == &queue_.front() && keys_at_leader_ >= exec.extras->watches.set->size();
}

// The reply of a renewal comes after the commit of its keys' last changes.
bool LeaderWatches::has_applied_renewal() const {
  return node_.log().leading() || session_.reads.seen <= node_.log().applied();
}

// A renewal deletes an expired key, and that record is a change. But a region may only hide the
// key, and the leader then takes it for one that had expired before WATCH.
bool LeaderWatches::any_stays_expired(const WatchSet& set) const {
  for (size_t i = 0; i < set.size(); ++i) {
    const storage::Entry* entry = node_.keyspace().find(set.key(i).first, set.key(i).second);
    if (entry != nullptr && node_.keys().expiry().anything_due(*entry)) return true;
  }
  return false;
}

bool LeaderWatches::can_decide(const ForwardedCommand& exec) const {
  return leader_alone_decides(exec) || must_answer_nil(exec) ||
         (is_renewed(exec) && has_applied_renewal());
}

bool LeaderWatches::renew() {
  ForwardedCommand::Extras& exec = *queue_.front().extras;
  const std::shared_ptr<WatchSet>& set = exec.watches.set;
  std::vector<std::unique_ptr<ForwardedCommand>> renewals;
  for (size_t next = keys_at_leader_; next < set->size();) {
    ForwardedCommand& renewal = *renewals.emplace_back(pool_.take());
    fill_as_renewal(renewal, node_, session_, set, next);
    next = renewal.extras->watches.end;
  }
  if (renewals.empty()) return false;
  ++exec.renewals;
  for (; !renewals.empty(); renewals.pop_back()) queue_.add_first(std::move(renewals.back()));
  return true;
}

}  // namespace kvorum::server
