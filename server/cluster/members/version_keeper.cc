#include "server/cluster/members/version_keeper.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/persistence/persistence.h"
#include "storage/log/wal.h"

namespace kvorum::server {

using replication::Member;
using replication::Membership;
using storage::NodeId;

using storage::kOldestRunningVersion;

namespace {

// A build that knows this version does not serve below kOldestRunningVersion.
constexpr uint32_t kAfterLastRelease = kOldestRunningVersion + 1;
constexpr int64_t kRetryIntervalUs = 1'000'000;
// Long enough for the members of a starting cluster to connect.
constexpr int64_t kAdviceIntervalUs = 3'000'000;

// What operators notice when a cluster passes a version.
constexpr std::pair<uint32_t, std::string_view> kChanges[] = {
    {8, "CONFIG SET of the cluster's options reaches all nodes, and survives restarts"},
    {10, "the users in the leader's files hold at all nodes, unless the log has users"},
    {13, "edits of the write quorum, divergence and the election timing in files take effect"},
    {15, "memory-limit gives data up to 76 % of a node, not 40 %"},
    {16, "CONFIG SET notify-keyspace-events reaches all nodes, and all databases can be used"},
};

}  // namespace

bool VersionKeeper::running_version_is_due() const {
  return cluster_.membership().version < kOldestRunningVersion && wanted_ < kOldestRunningVersion &&
         held_back_by(running_version_asked_ ? kOldestRunningVersion : kAfterLastRelease).empty();
}

std::vector<NodeId> VersionKeeper::serving_voters() const {
  if (cluster_.membership().version >= kOldestRunningVersion) return {};
  std::vector<NodeId> voters = cluster_.membership().voters();
  std::erase_if(voters, [this](NodeId voter) {
    const PeerLink* link = cluster_.ready_link(voter);
    return link == nullptr || link->version() >= host_.newest_version();
  });
  return voters;
}

void VersionKeeper::met(const peer::Hello& theirs) {
  Peer& peer = peers_[theirs.node];
  const bool same_start = peer.instance == theirs.instance && peer.boot == theirs.boot;
  // An answer may be older than what the peer has said since.
  const uint32_t noted = same_start ? std::max(peer.noted, theirs.noted) : theirs.noted;
  peer = {theirs.instance, theirs.boot, theirs.version, noted};
  want(noted);
}

// It may have been noted since this node's HELLO.
void VersionKeeper::link_ready(NodeId peer) { tell(peer); }

void VersionKeeper::receive(NodeId peer, const peer::DirectoryVersion& message) {
  uint32_t& noted = peers_[peer].noted;
  noted = std::max(noted, message.version);
  want(noted);
}

void VersionKeeper::tick() {
  const uint32_t version = cluster_.version();
  if (const uint32_t before = std::exchange(shown_, version); before < version)
    log_new_version(before, version);
  if (!writing_ && clock_.monotonic_us() >= retry_us_) write();
  if (version < host_.newest_version() && clock_.monotonic_us() >= next_advice_us_) log_advice();
}

void VersionKeeper::log_new_version(uint32_t before, uint32_t version) const {
  host_.log(LogLevel::kInfo, base::concat("the cluster has version ", version));
  // A follower may only be catching up with a raise of long ago.
  if (before == 0 || !cluster_.leads()) return;
  for (const auto& [since, change] : kChanges) {
    if (before < since && since <= version)
      host_.log(LogLevel::kWarning, base::concat("new with format version ", since, ": ", change));
  }
}

void VersionKeeper::log_advice() {
  if (std::exchange(next_advice_us_, clock_.monotonic_us() + kAdviceIntervalUs) == 0) return;
  const uint32_t newest = host_.newest_version();
  std::string advice;
  if (cluster_.version() < kOldestRunningVersion) {
    advice = base::concat("this node serves no clients: ", why_not_serving());
  } else if (wanted_ < newest && held_back_by(newest).empty()) {
    advice =
        base::concat("the format version could be raised from ", cluster_.version(), " to ", newest,
                     ", and the next release needs that: send MEMBER UPGRADE once you no "
                     "longer want to go back");
  }
  if (advice.empty() || advice == advice_) return;
  advice_ = std::move(advice);
  host_.log(LogLevel::kWarning, advice_);
}

std::string VersionKeeper::why_not_serving() const {
  const std::string state = base::concat("the cluster has format version ", cluster_.version(),
                                         ", and this release needs ", kOldestRunningVersion);
  if (log_.disk().full()) return base::concat(state, ". The raise needs room on this node's disk");
  if (const std::string away = held_back_by(kOldestRunningVersion); !away.empty()) {
    return base::concat(state, ". The raise waits for ", away,
                        ": start each with this release, or remove it by MEMBER REMOVE (with "
                        "members-follow-peers, from the option peers)");
  }
  const std::string earlier = held_back_by(kAfterLastRelease);
  if (!earlier.empty() && wanted_ < kOldestRunningVersion) {
    return base::concat(state, ". Send MEMBER UPGRADE, or install this release at ", earlier,
                        ". No member's disk may be full");
  }
  return base::concat(state,
                      ". It is raised as soon as there is a leader, and no member's disk is full");
}

// Ignores a version that this build does not know: the cluster cannot get it while this node is a
// member.
void VersionKeeper::want(uint32_t version) {
  if (version <= wanted_ || version > host_.newest_version()) return;
  wanted_ = version;
  if (!writing_) write();
}

void VersionKeeper::write() {
  if (!cluster_.started() || wanted_ <= cluster_.identity().version) return;
  // On a full disk the start has not written its identity yet, and is going to.
  if (!log_.wal().begun()) return;
  writing_ = true;
  persistence_.note_version(wanted_, [this, version = wanted_](const absl::Status& status) {
    writing_ = false;
    if (!status.ok()) {
      retry_us_ = clock_.monotonic_us() + kRetryIntervalUs;
      host_.log(LogLevel::kWarning,
                base::concat("version ", version,
                             " cannot be saved in the data directory, so the upgrade waits: ",
                             status.message()));
      return;
    }
    on_noted_(version);
    for (const auto& [peer, link] : cluster_.links()) tell(peer);
  });
}

void VersionKeeper::tell(NodeId peer) const {
  cluster_.send_to(peer, peer::DirectoryVersion{cluster_.identity().version});
}

uint32_t VersionKeeper::noted_by_all(const Membership& membership) const {
  const storage::Identity& self = cluster_.identity();
  uint32_t noted = self.version;
  for (const Member& member : membership.members) {
    if (member.id == self.node) continue;
    const auto peer = peers_.find(member.id);
    const bool known = peer != peers_.end() && peer->second.instance == member.instance;
    noted = std::min(noted, known ? peer->second.noted : storage::kOldestReadVersion);
  }
  return noted;
}

bool VersionKeeper::has_noted(NodeId peer, uint32_t version) const {
  if (version == storage::kOldestReadVersion) return true;
  const auto known = peers_.find(peer);
  return known != peers_.end() && known->second.noted >= version;
}

std::string VersionKeeper::held_back_by(uint32_t version) const {
  std::string text;
  for (const Member& member : cluster_.membership().members) {
    if (member.id == cluster_.identity().node || has_noted(member.id, version)) continue;
    std::string reason = "not connected";
    if (cluster_.ready_link(member.id) != nullptr) {
      const uint32_t known = peers_.at(member.id).newest;
      if (known >= version) continue;
      reason = base::concat("its build knows version ", known);
    }
    text += base::concat(text.empty() ? "" : ", ", "node ", member.id.value(), " (", reason, ")");
  }
  return text;
}

}  // namespace kvorum::server
