#include "server/cluster/members/member_links.h"

#include <algorithm>

#include "base/check.h"
#include "server/engine/options/cluster_options.h"
#include "storage/disk/old_formats.h"

namespace kvorum::server {

using storage::Lsn;
using storage::NodeId;

namespace {

// How long the link to a removed node stays open: for answers that are on their way, and to tell it
// of its removal.
constexpr int64_t kFarewellUs = 1'000'000;
// The founding record: every node has it.
constexpr Lsn kBirth{1};

}  // namespace

PeerLink* MemberLinks::member_link(NodeId peer) const {
  const peer::Hello* hello = links_.hello_of(peer);
  if (hello == nullptr || hello->incarnation != cluster_.identity().incarnation) return nullptr;
  if (!versions_.has_noted(peer, cluster_.membership().version)) return nullptr;
  return cluster_.ready_link(peer);
}

bool MemberLinks::note(const peer::Members& members) {
  if (newest_members_ && members.lsn <= newest_members_->lsn) return false;
  newest_members_ = members;
  return true;
}

void MemberLinks::tell_members(NodeId peer) {
  const bool news =
      cluster_.replica().membership_lsn() > kBirth && cluster_.replica().membership_committed();
  PeerLink* link = cluster_.ready_link(peer);
  if (news && link != nullptr) {
    link->send(peer::Members{cluster_.replica().membership_lsn(), cluster_.membership()});
  }
}

// All known addresses of each node, the most reliable first. The node that answers there has to
// prove who it is, so an outdated address does no harm.
std::map<NodeId, std::vector<std::string>> MemberLinks::known_addresses() const {
  std::map<NodeId, std::vector<std::string>> known;
  const auto add = [&](NodeId node, const std::string& address) {
    if (address.empty()) return;  // from the time when that node was a standalone one
    std::vector<std::string>& addresses = known[node];
    if (std::find(addresses.begin(), addresses.end(), address) == addresses.end()) {
      addresses.push_back(address);
    }
  };
  const bool follows = options_.members_follow_peers;
  const auto add_members = [&](const replication::Membership& members) {
    // A node that joins has no data of an original, and may need the addresses that it is told.
    const bool is_copy =
        (follows || cluster_.started()) && whereabouts_.may_be_copy(members, configured_);
    for (const replication::Member& each : members.members) {
      const PeerAddress* const listed = find_declared(configured_, each.id);
      if (listed != nullptr && (follows || is_copy)) {
        add(each.id, listed->address);
      } else if (!is_copy) {
        add(each.id, each.address);
      }
    }
  };
  // The log may be behind what other nodes have told: this node was away, or has just joined.
  if (newest_members_ &&
      (!cluster_.started() || newest_members_->lsn > cluster_.replica().membership_lsn())) {
    add_members(newest_members_->membership);
  }
  if (cluster_.started()) {
    add_members(cluster_.membership());
    // Keeps the previous members' addresses: the change may be rolled back, and perhaps only a node
    // that it removes can tell us so.
    if (cluster_.replica().earlier_membership() != nullptr)
      add_members(*cluster_.replica().earlier_membership());
  }
  // Members may have come back with other addresses than those in the log.
  const bool member =
      cluster_.started() && cluster_.membership().find(cluster_.identity().node) != nullptr;
  for (const PeerAddress& peer : configured_) {
    if (!member || known.contains(peer.id)) add(peer.id, peer.address);
  }
  known.erase(cluster_.identity().node);
  return known;
}

void MemberLinks::review() {
  ++reviews_;
  reviewed_peers_ = options_.peers;
  auto parsed = parse_peers(reviewed_peers_);
  CHECK(parsed.ok());  // checked at start and by CONFIG SET
  configured_ = *std::move(parsed);
  if (cluster_.started()) whereabouts_.tick(configured_, clock_.monotonic_us());
  std::map<NodeId, std::vector<std::string>> known = known_addresses();
  for (const auto& [peer, link] : links_.all()) {
    if (!known.contains(peer)) closing_links_.try_emplace(peer, 0);
  }
  for (auto& [peer, addresses] : known) {
    const bool added_again = closing_links_.erase(peer) != 0;
    if (PeerLink* link = links_.find(peer)) {
      // A working connection outlasts MEMBER MOVE: closing it would disturb clients.
      if (link->ready() && !added_again && std::ranges::count(addresses, link->address()) == 0) {
        addresses.push_back(link->address());
      }
      link->set_addresses(addresses);
    } else {
      links_.open(peer, addresses);
    }
  }
}

void MemberLinks::drop_nonmembers() {
  sessions_.close_where(
      [this](NodeId peer) { return peer != cluster_.elected() && links_.find(peer) == nullptr; });
}

void MemberLinks::tick() {
  const replication::Replica& replica = cluster_.replica();
  // Also without a leader: the new addresses may be what it takes to elect one.
  if (reviewed_peers_ != options_.peers || whereabouts_.tick(configured_, clock_.monotonic_us()))
    review();
  peers_check_.tick(clock_.monotonic_us(), newest_members_ ? newest_members_->lsn : Lsn{0});
  if (!replica.membership_committed()) return;
  if (std::exchange(reviewed_, replica.membership_lsn()) != replica.membership_lsn()) {
    review();
    links_.renew_next_hello();
    log_.builder().set_tells_time(cluster_.version() >= storage::kTimeOfDayVersion);
  }
  if (cluster_.leads() && announced_ != replica.membership_lsn()) {
    announced_ = replica.membership_lsn();
    for (const auto& [peer, link] : links_.all()) tell_members(peer);
  }
  const int64_t now_us = clock_.monotonic_us();
  const int64_t replies_us = 1000 * options_.write_timeout_ms;
  std::vector<NodeId> over;
  for (auto& [peer, until_us] : closing_links_) {
    if (until_us == 0) {
      until_us = now_us + kFarewellUs;
      tell_members(peer);
    } else if (now_us >= until_us + (owes_replies_(peer) ? replies_us : 0)) {
      over.push_back(peer);
    }
  }
  for (const NodeId peer : over) {
    closing_links_.erase(peer);
    links_.drop(peer);
  }
  if (!over.empty()) drop_nonmembers();
}

}  // namespace kvorum::server
