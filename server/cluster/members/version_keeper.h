// Raises the cluster's version (storage/disk/cluster_version.h): to the newest when an operator
// asks for it, and to the oldest at which a node serves as soon as all members run this release.
// Before anything of the new version is written, every member, learners and absent ones too, notes
// it in its identity file, so that older builds refuse the directory. A member that has noted a
// version tells the others, and they do the same. When all members have, the leader appends the
// membership that raises it. docs/internals/replication.md, Versions. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "replication/membership.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/log/record_log.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class Persistence;

class VersionKeeper {
 public:
  // The identity file has this version now: ClusterView::identity() has to show it.
  using Noted = std::function<void(uint32_t version)>;

  VersionKeeper(const ClusterView& cluster, Host& host, const TurnClock& clock,
                const RecordLog& log, Persistence& persistence, Noted noted)
      : cluster_(cluster),
        host_(host),
        clock_(clock),
        log_(log),
        persistence_(persistence),
        on_noted_(std::move(noted)) {}

  // Begins the raise. REQUIRES: held_back_by(version) is empty.
  void raise(uint32_t version) { want(version); }
  // An operator wants kOldestRunningVersion, though some members run the last release.
  void ask_for_running_version() { running_version_asked_ = true; }
  // The leader has to raise the cluster to kOldestRunningVersion now.
  bool running_version_is_due() const;
  // While the cluster is below that version: the connected voters that run the last release. They
  // still serve there, so one of them should lead.
  std::vector<storage::NodeId> serving_voters() const;
  // A peer has said HELLO, or has answered it.
  void met(const peer::Hello& theirs);
  // Our link to it is up.
  void link_ready(storage::NodeId peer);
  void receive(storage::NodeId peer, const peer::DirectoryVersion& noted);
  void tick();

  // What all members have noted, as far as this process knows.
  uint32_t noted_by_all(const replication::Membership& membership) const;
  // Whether the peer's directory may hold what this version brought in.
  bool has_noted(storage::NodeId peer, uint32_t version) const;
  // The members that keep the cluster from this version, and why: "node 2 (its build knows version
  // 16), node 3 (not connected)". Empty: nobody does.
  std::string held_back_by(uint32_t version) const;
  // What a node below kOldestRunningVersion waits for, and what an operator can do.
  std::string why_not_serving() const;

 private:
  // What is known of one start of a peer: a later one may be of an older copy of the directory.
  struct Peer {
    storage::InstanceId instance{};
    uint64_t boot = 0;
    uint32_t newest = 0;  // that its build knows
    uint32_t noted = 0;
  };

  void want(uint32_t version);
  void write();
  void tell(storage::NodeId peer) const;
  void log_new_version(uint32_t before, uint32_t version) const;
  void log_advice();

  const ClusterView& cluster_;
  Host& host_;
  const TurnClock& clock_;
  const RecordLog& log_;
  Persistence& persistence_;
  const Noted on_noted_;
  std::map<storage::NodeId, Peer> peers_;
  uint32_t shown_ = 0;   // the cluster's version that was logged last
  uint32_t wanted_ = 0;  // the newest version that was asked for, or that a peer has noted
  bool running_version_asked_ = false;
  bool writing_ = false;
  std::string advice_;          // logged last
  int64_t next_advice_us_ = 0;  // monotonic
  int64_t retry_us_ = 0;        // monotonic: not before, after a failure
};

}  // namespace kvorum::server
