#include "server/cluster/core/succession.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/engine/log/disk_writer.h"
#include "storage/log/wal.h"

namespace kvorum::server {

using replication::Replica;
using storage::Lsn;
using storage::NodeId;

namespace {

// The newest record that a majority of voters has on disk without this node's; 0: there is none.
Lsn durable_elsewhere(const Replica& replica, size_t majority) {
  std::vector<Lsn> others;
  for (const auto& [id, progress] : replica.progress()) {
    if (progress.counts) others.push_back(progress.match.lsn);
  }
  if (others.size() < majority) return Lsn{0};
  std::sort(others.begin(), others.end(), std::greater<>());
  return others[majority - 1];
}

}  // namespace

bool Succession::transfer(NodeId to) {
  driver_.propose_sealed();  // the next leader needs all records
  Replica& replica = driver_.replica();
  const bool begun = replica.transfer(
      to == NodeId{0} ? replica.successor(prefer_archiving(snapshots_.receivers())) : to);
  driver_.do_ready();
  driver_.update_status();
  return begun;
}

absl::Status Succession::hand_over(HandOver::Request request) {
  driver_.advance_time();  // the lease that ends now has to cover all reads up to now
  if (!cluster_.leads())
    return absl::UnavailableError("FAILOVER is not valid when server is a replica.");
  driver_.propose_sealed();  // also learns whether a MIGRATE has to end first
  request.needs_priority = true;
  const HandOver::Excluded excluded =
      request.to == NodeId{0} ? prefer_archiving(snapshots_.receivers()) : snapshots_.receivers();
  absl::Status begun =
      hand_over_.begin(driver_.replica(), request, excluded, clock_.monotonic_us());
  if (begun.ok()) {
    standings_.choose_next_leader();
    host_.log(LogLevel::kInfo, "FAILOVER: handing leadership over");
  }
  driver_.do_ready();
  driver_.update_status();
  return begun;
}

void Succession::abort() {
  hand_over_.abort(driver_.replica());
  standings_.hand_over_ended();
  driver_.update_status();
}

std::string_view Succession::state() const {
  return cluster_.started() ? hand_over_.state(cluster_.replica()) : "no-failover";
}

void Succession::tick() {
  if (!handing_over()) return;
  hand_over_.tick(driver_.replica(), snapshots_.receivers(), clock_.monotonic_us());
  if (handing_over() || !cluster_.leads()) return;
  standings_.hand_over_ended();
  host_.log(LogLevel::kWarning,
            "leadership could not be handed over in time: this node stays the leader; see the "
            "other nodes' logs");
}

HandOver::Excluded Succession::excluded_targets() const {
  HandOver::Excluded voters = snapshots_.receivers();
  for (const auto& [id, progress] : cluster_.replica().progress()) {
    if (cluster_.replica().transfer_failed_lately(id)) voters.insert(id);
  }
  return voters;
}

bool Succession::would_archive(NodeId voter) const {
  return standings_.has_archive(voter) && cluster_.replica().priority(voter) != 0;
}

HandOver::Excluded Succession::prefer_archiving(HandOver::Excluded excluded) const {
  const Replica& replica = cluster_.replica();
  HandOver::Excluded wider = excluded;
  for (const auto& [id, progress] : replica.progress()) {
    if (!would_archive(id) || replica.transfer_failed_lately(id)) wider.insert(id);
  }
  if (replica.successor(wider) == NodeId{0}) return excluded;
  return wider;
}

void Succession::hand_over_if_disk_is_bad() {
  const int64_t now_us = clock_.monotonic_us();
  if (cluster_.voters() < 2 || handing_over() || cluster_.replica().transferring()) return;
  if (hand_over_.pausing(now_us)) return;
  const int64_t started_us = log_.disk().write_started_us();
  const bool slow = disk_watch_.look(
      {.now_us = now_us,
       .election_timeout_us = cluster_.election_timeout_us(),
       .write_started_us = started_us,
       .last = log_.last().lsn,
       .elsewhere = durable_elsewhere(driver_.replica(), cluster_.voters() / 2 + 1)});
  if (!slow && !log_.disk().full()) return;
  // With a full disk no write succeeds until some voter has taken over.
  const HandOver::Excluded excluded =
      prefer_archiving(log_.disk().full() ? snapshots_.receivers() : excluded_targets());
  if (!hand_over_.begin(driver_.replica(), {}, excluded, now_us).ok()) return;
  standings_.choose_next_leader();
  if (slow) disk_watch_.handed_over(now_us);
  host_.log(LogLevel::kWarning,
            slow
                ? base::concat("the disk is slow or stuck at this node only (a write has taken ",
                               (now_us - started_us) / 1000, " ms so far): handing leadership over")
                : "the disk is full: handing leadership over");
}

void Succession::hand_over_if_log_lacks(Lsn backlog_from) {
  constexpr int64_t kFirstIntervalUs = 2'000'000;
  constexpr size_t kMaxDoublings = 10;
  if (backlog_from == Lsn::max() || log_.wal().oldest_lsn() <= backlog_from) {
    tries_for_backlog_ = 0;
    return;
  }
  const int64_t now_us = clock_.monotonic_us();
  if (now_us < next_try_for_backlog_us_ || !cluster_.replica().settled()) return;
  if (handing_over() || cluster_.replica().transferring() || hand_over_.pausing(now_us)) return;
  std::vector<NodeId> others = cluster_.membership().voters();
  std::erase(others, cluster_.identity().node);
  if (others.empty()) return;
  const auto first = static_cast<std::ptrdiff_t>(tries_for_backlog_ % others.size());
  std::rotate(others.begin(), others.begin() + first, others.end());
  const std::optional<NodeId> to = hand_over_to_one_of(others);
  if (!to.has_value()) return;
  host_.log(LogLevel::kWarning,
            base::concat("other regions may need the log from lsn ", backlog_from.value(),
                         ", and this node's begins at ", log_.wal().oldest_lsn().value(),
                         ": handing leadership over to node ", to->value()));
  next_try_for_backlog_us_ =
      now_us + (kFirstIntervalUs << std::min(tries_for_backlog_++, kMaxDoublings));
}

void Succession::hand_over_to_serving(const std::vector<NodeId>& voters) {
  if (voters.empty() || !cluster_.replica().settled()) return;
  if (handing_over() || cluster_.replica().transferring()) return;
  if (const std::optional<NodeId> to = hand_over_to_one_of(voters)) {
    host_.log(LogLevel::kInfo, base::concat("handing leadership over to node ", to->value(),
                                            ", whose release serves at this format version"));
  }
}

bool Succession::hand_over_for_archive(Lsn record) {
  std::vector<NodeId> able = cluster_.membership().voters();
  std::erase_if(able, [&](NodeId id) {
    return !standings_.can_archive(id, record) || cluster_.replica().priority(id) == 0;
  });
  driver_.advance_time();  // as in hand_over(): this is not called from the cluster's tick
  if (!cluster_.leads() || handing_over() || cluster_.replica().transferring())
    return !able.empty();
  driver_.propose_sealed();
  if (const std::optional<NodeId> to = hand_over_to_one_of(able)) {
    host_.log(LogLevel::kWarning,
              base::concat("the archive needs the log from lsn ", record.value(),
                           ", which this node no longer has: handing leadership over to node ",
                           to->value()));
    driver_.do_ready();
    driver_.update_status();
  }
  return !able.empty();
}

std::optional<NodeId> Succession::hand_over_to_one_of(const std::vector<NodeId>& voters) {
  const int64_t now_us = clock_.monotonic_us();
  for (const NodeId to : voters) {
    if (!hand_over_.begin(driver_.replica(), {.to = to}, excluded_targets(), now_us).ok()) continue;
    standings_.choose_next_leader();
    return to;
  }
  return std::nullopt;
}

void Succession::hand_over_if_another_is_preferred() {
  Replica& replica = driver_.replica();
  const int64_t now_us = clock_.monotonic_us();
  if (preferred_.term != replica.term()) preferred_ = {.term = replica.term()};
  if (now_us < preferred_.next_look_us || !replica.settled() || handing_over() ||
      replica.transferring() || hand_over_.pausing(now_us)) {
    return;
  }
  const bool archives = standings_.has_archive(replica.id());
  if (standings_.leader_was_chosen() && (archives || !standings_.any_member_has_archive())) return;
  preferred_.next_look_us = now_us + 2 * cluster_.election_timeout_us();
  const Lsn needed = std::exchange(preferred_.commit, log_.commit().lsn);
  const HandOver::Excluded excluded = excluded_targets();
  const auto rank = [&](NodeId node) {
    return std::pair(node == replica.id() ? archives : would_archive(node),
                     replica.preference(node));
  };
  NodeId best = replica.id();
  for (const auto& [id, progress] : replica.progress()) {
    const bool keeps_up = !excluded.contains(id) &&
                          replica.readiness(id) == replication::Readiness::kReady &&
                          progress.match.lsn >= needed;
    if (keeps_up && rank(id) > rank(best)) best = id;
  }
  if (std::exchange(preferred_.node, best) != best || best == replica.id()) return;
  if (!archives && would_archive(best)) return hand_over_to_archiving(best);
  if (standings_.leader_was_chosen()) return;
  driver_.propose_sealed();
  if (!hand_over_.begin(replica, {.to = best}, excluded, now_us).ok()) return;
  host_.log(LogLevel::kInfo, base::concat("handing leadership over to node ", best.value(),
                                          " for its replica-priority"));
}

// That voter may give leadership back, as for a slow disk. Each round holds up writes, so the
// intervals grow until there has been none for a while.
void Succession::hand_over_to_archiving(NodeId voter) {
  constexpr int64_t kFirstIntervalUs = 2'000'000, kCalmUs = 60'000'000;
  constexpr size_t kMaxDoublings = 7;
  const int64_t now_us = clock_.monotonic_us();
  if (now_us < next_try_for_archive_us_) return;
  if (now_us - next_try_for_archive_us_ >= kCalmUs) tries_for_archive_ = 0;
  driver_.propose_sealed();
  if (!hand_over_to_one_of({voter}).has_value()) return;
  host_.log(LogLevel::kWarning,
            base::concat("this node lacks the option archive: handing leadership over to node ",
                         voter.value(), ", which has it"));
  next_try_for_archive_us_ =
      now_us + (kFirstIntervalUs << std::min(tries_for_archive_++, kMaxDoublings));
}

}  // namespace kvorum::server
