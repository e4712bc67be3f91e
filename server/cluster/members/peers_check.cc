#include "server/cluster/members/peers_check.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"

namespace kvorum::server {

void PeersCheck::tick(int64_t now_us, storage::Lsn reported) {
  constexpr int64_t kIntervalUs = 1'000'000;
  if (options_.members_follow_peers) return;  // then the list is right, and the members follow
  if (!joins_.has_value()) joins_ = !is_member_with_others();
  if (now_us < next_check_us_) return;
  next_check_us_ = now_us + kIntervalUs;
  const std::string found_before = std::exchange(found_, {});
  const replication::Replica& replica = cluster_.replica();
  const bool caught_up = cluster_.leader() != storage::kNobody && replica.membership_committed() &&
                         reported <= replica.membership_lsn();
  if (!caught_up || !is_member_with_others() || options_.peers.size() < 2) return;

  for (const replication::Member& member : cluster_.membership().members) {
    seen_members_.insert(member.id);
  }
  const auto configured = parse_peers(options_.peers);
  CHECK(configured.ok());  // checked at start and by CONFIG SET
  const std::vector<PeerAddress> wanted = list_to_use(*configured);
  if (fits(*configured, wanted)) {
    logged_.clear();
    return;
  }
  for (const PeerAddress& peer : wanted) {
    found_ += base::concat(found_.empty() ? "" : ",", peer.id.value(), "=", peer.address);
  }
  // Two checks have to agree: after a start or an election the leader may still record addresses.
  if (found_ != found_before || found_ == logged_) return;
  logged_ = found_;
  host_.log(LogLevel::kWarning,
            base::concat("peers differs from the members in the log: put ", found_,
                         " into this node's file or flags. CONFIG SET peers makes a running node "
                         "use that list, and CONFIG REWRITE saves it"));
}

// The instance tells a membership from those that a new or wiped node replays on its way. A single
// member has no list to use, as a list of one means a standalone node.
bool PeersCheck::is_member_with_others() const {
  const replication::Member* self = cluster_.membership().find(cluster_.identity().node);
  return self != nullptr && self->instance == cluster_.identity().instance &&
         cluster_.membership().members.size() > 1;
}

// The log keeps the old address of a leader that has moved, until another leader records the new
// one. So a leader believes its own list, and the others the address at which they reach it.
std::vector<PeerAddress> PeersCheck::list_to_use(const std::vector<PeerAddress>& configured) const {
  std::vector<PeerAddress> list;
  for (const replication::Member& member : cluster_.membership().members) {
    list.push_back({member.id, member.address});
    if (member.id != cluster_.leader()) continue;
    if (const PeerLink* link = cluster_.ready_link(member.id)) {
      list.back().address = link->best_address();
    } else if (member.id == cluster_.identity().node) {
      const auto own = std::ranges::find(configured, member.id, &PeerAddress::id);
      if (own != configured.end()) list.back().address = own->address;
    }
  }
  return list;
}

// Both lists are sorted by id.
bool PeersCheck::fits(std::vector<PeerAddress> configured,
                      const std::vector<PeerAddress>& wanted) const {
  std::erase_if(configured, [this](const PeerAddress& peer) {
    return joins_.value_or(false) && !seen_members_.contains(peer.id);
  });
  return std::ranges::equal(configured, wanted, [](const PeerAddress& a, const PeerAddress& b) {
    return a.id == b.id && base::equal_ignoring_case(a.address, b.address);
  });
}

}  // namespace kvorum::server
