#include "server/cluster/members/version_keeper.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/engine/persistence/persistence.h"
#include "storage/log/wal.h"

namespace kvorum::server {

using replication::Member;
using replication::Membership;
using storage::NodeId;

namespace {
constexpr int64_t kRetryIntervalUs = 1'000'000;
}

void VersionKeeper::raise() { want(host_.newest_version()); }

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
  if (std::exchange(shown_, version) < version) {
    host_.log(LogLevel::kInfo, base::concat("the cluster has version ", version));
  }
  if (!writing_ && clock_.monotonic_us() >= retry_us_) write();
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
  cluster_.send_to(peer, peer::DirectoryVersion{cluster_.identity().version},
                   peer::DirectoryVersion::kSince);
}

uint32_t VersionKeeper::noted_by_all(const Membership& membership) const {
  const storage::Identity& self = cluster_.identity();
  uint32_t noted = self.version;
  for (const Member& member : membership.members) {
    if (member.id == self.node) continue;
    const auto peer = peers_.find(member.id);
    const bool known = peer != peers_.end() && peer->second.instance == member.instance;
    noted = std::min(noted, known ? peer->second.noted : storage::kOldestVersion);
  }
  return noted;
}

bool VersionKeeper::has_noted(NodeId peer, uint32_t version) const {
  if (version == storage::kOldestVersion) return true;
  const auto known = peers_.find(peer);
  return known != peers_.end() && known->second.noted >= version;
}

std::string VersionKeeper::held_back_by(const Membership& membership) const {
  const uint32_t newest = host_.newest_version();
  std::string text;
  for (const Member& member : membership.members) {
    if (member.id == cluster_.identity().node || has_noted(member.id, newest)) continue;
    std::string reason = "not connected";
    if (cluster_.ready_link(member.id) != nullptr) {
      const uint32_t known = peers_.at(member.id).newest;
      if (known >= newest) continue;
      reason = base::concat("its build knows version ", known);
    }
    text += base::concat(text.empty() ? "" : ", ", "node ", member.id.value(), " (", reason, ")");
  }
  return text;
}

}  // namespace kvorum::server
