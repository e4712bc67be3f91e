// How a cluster is born, once, and how later nodes learn which cluster they belong to.
//
// A node whose identity has no incarnation opens no log and votes for nothing. It founds a cluster
// only if it has the lowest id of the configured peers and every one of them, over a link that is
// up, says "never a member". The founder tells the others only when the founding record is on its
// disk, so a cluster that others have heard of does not vanish with a crash. Every member offers
// the record to every peer that still says "never a member". The record binds each node id to the
// instance that answered. A node that is offered it and finds its own instance there is a voter;
// one that does not (its directory was wiped, or it is new) joins as a learner, because it has
// forgotten what the directory before it promised.
//
// So these peers never found a second cluster. A founder that dies before the record is on disk has
// told nobody. One that dies later offers it again after its restart; if its disk is lost, the
// nodes that it has told do so. If all directories but one are wiped, that one still names its
// incarnation, so nobody founds another cluster; while its node is down, not all have answered, so
// nobody founds one either. Members of two clusters are told apart by their incarnations, and an
// unborn node that hears of two joins neither.
//
// The configured peers may be only some of today's members, and all be wiped. So a founder first
// listens for a while: the other members keep dialling it, and it founds nothing once it has heard
// one. If they are heard only later, the new cluster stops serving
// (Handshake::hears_other_cluster).
//
// A restored data directory (storage/log/identity.h) founds its cluster anew under the same rule:
// every other configured peer says "never a member". It has an incarnation already, and need not
// have the lowest id. It is the only voter of its founding record, as only its log has what was
// restored; the others are learners until they have caught up.
//
// A node with the option `restore-from` has no part in founding an empty cluster. Where it would
// found one, its process restores the archive and starts again on the restored directory
// (restore_is_due). It refuses a founding record that makes it a voter: only an empty cluster has
// voters besides the founder.
//
// A standalone node that grows (growth.h) makes its founding record alone, and then only offers it.
//
// Belongs to the loop; no I/O.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "replication/membership.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/host.h"
#include "storage/disk/types.h"
#include "storage/log/identity.h"
#include "storage/log/record.h"

namespace kvorum::server {

// Makes the founding record (lsn 1, term 1, by `founder`), with a random incarnation and hash seed.
// A node alone needs nothing else to found its cluster.
[[nodiscard]] peer::Birth found_cluster(Host& host, storage::NodeId founder,
                                        const replication::Membership& membership);

// The same for a directory that has data, and so an incarnation and a hash seed. Its log does not
// get the record.
[[nodiscard]] peer::Birth found_cluster_with_data(const storage::Identity& identity,
                                                  const replication::Membership& membership);

// The membership in a founding record. kInvalidArgument: it is not a founding record.
[[nodiscard]] absl::StatusOr<replication::Membership> founding_membership(const peer::Birth& birth);
// The cluster began as a standalone node: only then has it a single founder.
[[nodiscard]] bool has_grown(const peer::Birth& birth);

class Birth {
 public:
  struct Settings {
    storage::NodeId node{0};  // ours
    storage::InstanceId instance{};
    // The configured peers, this node included, and what else the founding record says. The peers'
    // instances are taken from their HELLO, not from here; the version is lower if a peer's build
    // is older.
    replication::Membership seed;
    // A restored directory founds its cluster with these. Zeros: both are drawn at random.
    storage::Incarnation incarnation{};
    uint64_t hash_seed = 0;
    int64_t listens_until_us = 0;  // monotonic; no cluster is founded before
    bool from_archive = false;     // the node has `restore-from`
  };
  struct Events {
    // Happens once: this node belongs to a cluster now. The owner makes it durable (save_birth,
    // then storage::join_cluster, then the founding record in the log), then calls durable(). Until
    // then nobody may be told. `as_learner`: this instance is not the one its node id is bound to.
    std::function<void(const peer::Birth& birth, bool as_learner)> born;
    // To be sent to the peer, whose link is up.
    std::function<void(storage::NodeId peer, const peer::Birth& birth)> send;
  };

  // A node that belongs to no cluster. REQUIRES: the seed has another node. If it lacks this
  // one, this node founds nothing.
  Birth(Host& host, Settings settings, Events events);
  // A node that is a member already: it only offers `birth` to others.
  Birth(Host& host, Settings settings, Events events, peer::Birth birth);

  // Our link to a peer is up, and this is its answer. Any peer, configured or not.
  void linked(const peer::Hello& theirs);
  void link_lost(storage::NodeId peer);
  void tick();
  // A peer has dialled us.
  void heard(const peer::Hello& theirs);
  // A peer has offered its founding record. OK: accepted, or known already. kInvalidArgument:
  // damaged. kFailedPrecondition: it must not be accepted; the message says why, for the log, as an
  // operator has to look. kAlreadyExists: the same, and this peer has to be shut out.
  [[nodiscard]] absl::Status received(const peer::Birth& birth);
  // What `born` reported is on disk.
  void durable();

  // durable() was called, or the node was a member from the start.
  bool member() const { return state_ == State::kMember; }
  // This node would now found an empty cluster, but has to restore its archive instead.
  bool restore_is_due() const { return awaits_restore() && may_found(); }
  // This process has heard every configured peer before that one was a member. So the cluster is
  // younger than the process, and no earlier one can have acknowledged anything in it.
  bool heard_all_uninitialised() const;
  // REQUIRES: member().
  const peer::Birth& birth() const { return *birth_; }
  // For logs and INFO: "peers 2 3 to be up". Empty for a member.
  std::string waiting_for() const;

 private:
  enum class State : uint8_t { kUnborn, kSaving, kMember };
  struct Peer {
    bool linked = false;
    std::optional<peer::Hello> hello;  // the newest
    // The instance that has said it is a member: it cannot become unborn, other than by a restore.
    std::optional<storage::InstanceId> member_instance;
  };

  void note(Peer& peer, const peer::Hello& theirs);
  bool restored() const { return settings_.incarnation != storage::Incarnation{}; }
  bool awaits_restore() const { return settings_.from_archive && !restored(); }
  bool is_in_seed() const { return settings_.seed.find(settings_.node) != nullptr; }
  bool may_found() const;
  void found();
  void become(const peer::Birth& birth, bool as_learner);
  void offer(storage::NodeId node, const Peer& peer);
  absl::Status check_incarnations(const peer::Birth& birth) const;
  absl::Status refuse_empty_cluster();
  absl::Status check_peers(const replication::Membership& founding) const;

  Host& host_;
  Settings settings_;
  Events events_;
  State state_ = State::kUnborn;
  std::optional<peer::Birth> birth_;  // unless kUnborn
  bool outdated_ = false;             // a backup of a standalone node that has grown since
  bool refused_empty_ = false;        // refuse_empty_cluster() has raised its alarm
  std::map<storage::NodeId, Peer> peers_;
};

}  // namespace kvorum::server
