#include "server/cluster/core/member_watch.h"

#include <algorithm>
#include <cstdlib>
#include <optional>

#include "base/text.h"
#include "server/cluster/members/membership_change.h"

namespace kvorum::server {

// A wrong clock does no harm as long as most clocks are right. This tells the operator in time.
void MemberWatch::log_wrong_clocks() {
  constexpr int64_t kIntervalUs = 60'000'000;
  const int64_t now_us = clock_.monotonic_us();
  const int64_t limit_us = int64_t{1000} * cluster_.membership().max_clock_drift_ms;
  if (limit_us == 0 || now_us < next_clock_log_us_) return;
  for (const replication::Member& member : cluster_.membership().members) {
    const int64_t ahead_us = cluster_.replica().clock_ahead_us(member.id);
    if (!member.voter || std::abs(ahead_us) <= limit_us) continue;
    next_clock_log_us_ = now_us + kIntervalUs;
    host_.log(LogLevel::kError,
              base::concat("ALARM: the wall clock of node ", member.id.value(), " is ",
                           std::abs(ahead_us) / 1000, " ms ", ahead_us > 0 ? "ahead of" : "behind",
                           " the cluster time: correct that node's clock"));
  }
}

// If our messages reach a follower, but its messages do not reach us, it goes on sending commands
// that never arrive, and waits for the answers. Closing its connection tells it.
void MemberWatch::disconnect_silent_followers() {
  const int64_t limit_us = clock_.monotonic_us() - 3 * cluster_.election_timeout_us();
  for (const auto& [peer, progress] : cluster_.replica().progress()) {
    const int64_t heard = std::max(progress.heard_us, sessions_.heard_us(peer));
    if (heard <= limit_us && member_links_.member_link(peer) != nullptr) {
      sessions_.close_of(peer, limit_us);
    }
  }
}

// The next membership to propose; nullopt: no change is needed, or one is under way.
std::optional<replication::Membership> MemberWatch::next_membership() const {
  const replication::Replica& replica = cluster_.replica();
  if (!may_change_membership(replica).ok()) return std::nullopt;
  replication::Membership changed = replica.membership();
  // A copy notes all its addresses at once, or a restart would dial the rest at the original's.
  const bool notes_addresses = !options_.members_follow_peers,
             is_copy = member_links_.may_be_copy();
  const auto is_listed = [this](const replication::Member& member) {
    return find_declared(member_links_.configured(), member.id) != nullptr;
  };
  if (notes_addresses && is_copy && std::ranges::all_of(changed.members, is_listed))
    return with_declared_addresses(changed, member_links_.configured());
  for (replication::Member& member : changed.members) {
    if (member.id == replica.id()) continue;
    const peer::Hello* found = links_.hello_of(member.id);
    if (found == nullptr) continue;
    if (member.instance != found->instance) {
      member.instance = found->instance;
      member.voter = false;
      return changed;
    }
    const std::string& address = links_.find(member.id)->best_address();
    if (member.address != address && notes_addresses && !is_copy) {
      member.address = address;
      return changed;
    }
    if (!member.voter && !member.stays_learner && caught_up(replica, member.id)) {
      member.voter = true;
      return changed;
    }
  }
  const uint32_t noted_by_all = versions_.noted_by_all(changed);
  if (noted_by_all <= changed.version) return std::nullopt;
  changed.version = noted_by_all;
  return changed;
}

void MemberWatch::propose_membership(absl::FunctionRef<bool(uint32_t wanted)> prepare_version) {
  const auto changed = next_membership();
  if (!changed.has_value() || log_.record_open()) return;
  const bool raises = changed->version > cluster_.replica().membership().version;
  if (raises && !prepare_version(changed->version)) return;
  driver_.change_membership(*changed);
  driver_.do_ready();
}

}  // namespace kvorum::server
