#include "server/cluster/core/declared_members.h"

#include <map>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/members/membership_change.h"

namespace kvorum::server {

using replication::Membership;
using storage::NodeId;

namespace {

// A node whose list lacks it is not ready. In this time a load balancer notices that, and a new
// leader hears from all members.
constexpr int64_t kRemovalDelayUs = 10'000'000;
// Kubernetes takes up to a minute and a half to bring a changed file to all pods.
constexpr int64_t kWaitBeforeWarningUs = 120'000'000;
constexpr int64_t kComparisonIntervalUs = 5'000'000;

}  // namespace

void DeclaredMembers::tick() {
  read_list();
  hand_over_if_list_is_old();
  if (list_.empty() || !cluster_.leads() || members_equal_list()) {
    agreed_since_us_.reset();
    return note_wait({});
  }
  const replication::Replica& replica = cluster_.replica();
  if (!may_change_membership(replica).ok() || replica.transferring() || log_.record_open()) return;
  const absl::StatusOr<Membership> changed = next_membership();
  note_wait(base::view(changed.status().message()));
  if (!changed.ok()) return;
  driver_.change_membership(*changed);
  driver_.do_ready();
}

void DeclaredMembers::read_list() {
  if (!options_.members_follow_peers || read_peers_ == options_.peers) return;
  read_peers_ = options_.peers;
  auto parsed = parse_peers(read_peers_);
  CHECK(parsed.ok());  // checked at start and by CONFIG SET
  list_ = *std::move(parsed);
  agreed_since_us_.reset();
  standings_.set_declared(list_.empty() ? 0 : digest_of(list_));
}

DeclaredFacts DeclaredMembers::facts() const {
  DeclaredFacts known{.leader = cluster_.identity().node,
                      .connected = {cluster_.identity().node},
                      .min_voters = static_cast<size_t>(options_.min_replicas_to_write) + 1,
                      .may_be_copy = whereabouts_.may_be_copy(cluster_.membership(), list_)};
  for (const auto& [id, progress] : cluster_.replica().progress()) {
    if (progress.active && cluster_.ready_link(id) != nullptr) known.connected.insert(id);
  }
  return known;
}

// 0: the node declares nothing.
uint64_t DeclaredMembers::digest_at(NodeId id) const {
  if (id == cluster_.identity().node) return digest_of(list_);
  const auto told = standings_.others().find(id);
  return told == standings_.others().end() ? 0 : told->second.declared;
}

// One of a majority of the voters that asks for a change, with another list than this node's.
NodeId DeclaredMembers::voter_with_newer_list() const {
  if (list_.empty() || !cluster_.leads()) return storage::kNobody;
  std::vector<PeerAddress> members;
  for (const auto& member : cluster_.membership().members) {
    members.push_back({member.id, member.address});
  }
  const uint64_t own = digest_of(list_), unchanged = digest_of(members);
  std::map<uint64_t, size_t> voters;
  for (const NodeId id : facts().connected) {
    const uint64_t digest = digest_at(id);
    if (!cluster_.membership().is_voter(id) || digest == 0 || digest == own || digest == unchanged)
      continue;
    if (++voters[digest] > cluster_.voters() / 2) return id;
  }
  return storage::kNobody;
}

// A leader knows only its own list in full, so with an old one it would block every change.
void DeclaredMembers::hand_over_if_list_is_old() {
  const int64_t now_us = clock_.monotonic_us();
  if (now_us < next_comparison_us_) return;
  next_comparison_us_ = now_us + kComparisonIntervalUs;
  const NodeId voter = voter_with_newer_list();
  // Only at the second time in a row: the file may just be on its way.
  if (!std::exchange(was_outvoted_, voter != storage::kNobody) || !was_outvoted_) return;
  if (!succession_.handing_over() && succession_.hand_over({.to = voter}).ok())
    host_.log(LogLevel::kInfo,
              "handing leadership over: the option peers of a majority differs from this node's");
}

absl::Status DeclaredMembers::check_agreement(const DeclaredFacts& known) const {
  const uint64_t own = digest_of(list_);
  size_t agreeing = 0, agreeing_voters = 0, differing = 0;
  for (const NodeId id : known.connected) {
    if (digest_at(id) != own) {
      ++differing;
      continue;
    }
    ++agreeing;
    if (cluster_.membership().is_voter(id)) ++agreeing_voters;
  }
  if (agreeing_voters > cluster_.voters() / 2 && agreeing > differing) return absl::OkStatus();
  return absl::FailedPreconditionError(
      base::concat("only ", agreeing, " of ", cluster_.membership().members.size(),
                   " members are connected, have members-follow-peers on, and list the same peers "
                   "as the leader"));
}

absl::StatusOr<Membership> DeclaredMembers::next_membership() {
  const DeclaredFacts known = facts();
  if (absl::Status status = check_agreement(known); !status.ok()) {
    agreed_since_us_.reset();
    return status;
  }
  if (!agreed_since_us_.has_value()) agreed_since_us_ = clock_.monotonic_us();
  const auto step = next_declared_step(cluster_.membership(), list_, known);
  if (!step.ok()) return step.status();
  if (step->kind == DeclaredStep::Kind::kSetAddresses)
    return with_declared_addresses(cluster_.membership(), list_);
  if (step->kind == DeclaredStep::Kind::kAdd) return add_member_(*find_declared(list_, step->id));
  if (clock_.monotonic_us() - *agreed_since_us_ < kRemovalDelayUs) {
    return absl::UnavailableError(
        base::concat("the clients of node ", step->id.value(), " have a few seconds to leave"));
  }
  return remove_member(cluster_.replica(), step->id);
}

void DeclaredMembers::note_wait(std::string_view reason) {
  const int64_t now_us = clock_.monotonic_us();
  if (reason != waits_for_) {
    waits_for_ = reason;
    log_wait_at_us_ = now_us + kWaitBeforeWarningUs;
  }
  if (waits_for_.empty() || !log_wait_at_us_.has_value() || now_us < *log_wait_at_us_) return;
  log_wait_at_us_.reset();
  host_.log(LogLevel::kWarning,
            base::concat("the members do not match the option peers yet: ", waits_for_));
}

absl::Status DeclaredMembers::check_command(NodeId id, std::optional<std::string_view> address) {
  read_list();
  if (list_.empty()) return absl::OkStatus();
  const PeerAddress* declared = find_declared(list_, id);
  const bool as_listed =
      declared == nullptr
          ? !address.has_value()
          : address.has_value() && base::equal_ignoring_case(*address, declared->address);
  if (as_listed) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "the members follow the option peers (members-follow-peers): change that list on all nodes");
}

}  // namespace kvorum::server
