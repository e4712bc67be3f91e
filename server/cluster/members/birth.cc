#include "server/cluster/members/birth.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/wire/peer_fields.h"

namespace kvorum::server {
namespace {

using storage::NodeId;

constexpr storage::Incarnation kUnbornIncarnation{};

bool unborn(const peer::Hello& hello) { return hello.incarnation == kUnbornIncarnation; }

std::string ids(const replication::Membership& membership) {
  std::string text;
  for (const replication::Member& member : membership.members) {
    text += base::concat(text.empty() ? "" : " ", member.id.value());
  }
  return text;
}

storage::Incarnation draw_incarnation(Host& host) {
  storage::Incarnation incarnation{};
  while (incarnation == kUnbornIncarnation) {
    const uint64_t halves[] = {host.random(), host.random()};
    static_assert(sizeof(halves) == sizeof(incarnation));
    std::memcpy(incarnation.data(), halves, sizeof(halves));
  }
  return incarnation;
}

peer::Birth make_founding_record(const storage::Incarnation& incarnation, uint64_t hash_seed,
                                 NodeId founder, const replication::Membership& membership) {
  peer::Birth birth{incarnation, hash_seed, {}};
  storage::RecordHeader header;
  header.lsn = storage::Lsn{1};
  header.term = storage::Term{1};
  // The smallest there is: the founder's clock may be wrong, and no later stamp may go back.
  header.stamp = {storage::Hlc{1}, founder};
  header.kind = storage::RecordKind::kMembership;
  storage::encode_record(birth.incarnation, header, replication::encode_membership(membership),
                         birth.record);
  return birth;
}

}  // namespace

peer::Birth found_cluster(Host& host, NodeId founder, const replication::Membership& membership) {
  const storage::Incarnation incarnation = draw_incarnation(host);
  return make_founding_record(incarnation, host.random(), founder, membership);
}

peer::Birth found_cluster_with_data(const storage::Identity& identity,
                                    const replication::Membership& membership) {
  return make_founding_record(identity.incarnation, identity.hash_seed, identity.node, membership);
}

absl::StatusOr<replication::Membership> founding_membership(const peer::Birth& birth) {
  std::string_view bytes = birth.record;
  storage::RecordView record;
  replication::Membership membership;
  const bool good =
      birth.incarnation != kUnbornIncarnation &&
      storage::decode_record(birth.incarnation, bytes, record) == storage::RecordError::kNone &&
      bytes.empty() && record.header.lsn == storage::Lsn{1} &&
      record.header.kind == storage::RecordKind::kMembership &&
      replication::decode_membership(record.payload, membership);
  if (good) return membership;
  return absl::InvalidArgumentError(
      base::concat("REPLCONF BIRTH: expected the founding record of cluster incarnation ",
                   peer::hex(birth.incarnation), ", got ", birth.record.size(), " other bytes"));
}

bool has_grown(const peer::Birth& birth) {
  const absl::StatusOr<replication::Membership> founding = founding_membership(birth);
  return founding.ok() && founding->members.size() == 1;
}

Birth::Birth(Host& host, Settings settings, Events events)
    : host_(host), settings_(std::move(settings)), events_(std::move(events)) {
  for (const replication::Member& member : settings_.seed.members) {
    if (member.id != settings_.node) peers_[member.id];
  }
  CHECK(!peers_.empty());
}

Birth::Birth(Host& host, Settings settings, Events events, peer::Birth birth)
    : host_(host),
      settings_(std::move(settings)),
      events_(std::move(events)),
      state_(State::kMember),
      birth_(std::move(birth)) {}

void Birth::linked(const peer::Hello& theirs) {
  Peer& peer = peers_[theirs.node];
  peer.linked = true;
  note(peer, theirs);
  offer(theirs.node, peer);
  tick();
}

void Birth::tick() {
  if (may_found() && !awaits_restore()) found();
}

void Birth::link_lost(NodeId node) { peers_[node].linked = false; }

void Birth::heard(const peer::Hello& theirs) { note(peers_[theirs.node], theirs); }

void Birth::note(Peer& peer, const peer::Hello& theirs) {
  peer.hello = theirs;
  if (!unborn(theirs)) peer.member_instance = theirs.instance;
}

// docs/internals/replication.md, Birth: a cluster is founded only when all configured peers have
// answered "never a member", and by the node with the lowest id. A restored node founds its cluster
// whatever its id is, when all others have answered that. Nobody else can found one meanwhile, as
// the restored node itself names an incarnation.
bool Birth::may_found() const {
  if (state_ != State::kUnborn || !is_in_seed()) return false;
  const bool member_heard = std::ranges::any_of(
      peers_, [](const auto& entry) { return entry.second.hello && !unborn(*entry.second.hello); });
  if (!restored() && (member_heard || host_.monotonic_us() < settings_.listens_until_us))
    return false;
  for (const replication::Member& member : settings_.seed.members) {
    if (member.id == settings_.node) continue;
    if (member.id < settings_.node && !restored()) return false;
    const Peer& peer = peers_.at(member.id);
    if (!peer.linked || !unborn(*peer.hello)) return false;
  }
  return true;
}

bool Birth::heard_all_uninitialised() const {
  return std::ranges::all_of(peers_, [](const auto& entry) {
    return entry.second.hello.has_value() && !entry.second.member_instance.has_value();
  });
}

void Birth::found() {
  replication::Membership membership = settings_.seed;
  for (replication::Member& member : membership.members) {
    member.voter = !restored() || member.id == settings_.node;
    member.instance = settings_.instance;
    if (member.id == settings_.node) continue;
    const peer::Hello& theirs = *peers_.at(member.id).hello;
    member.instance = theirs.instance;
    membership.version = std::min(membership.version, theirs.version);
  }
  if (!restored()) {
    return become(found_cluster(host_, settings_.node, membership), /*as_learner=*/false);
  }
  become(
      make_founding_record(settings_.incarnation, settings_.hash_seed, settings_.node, membership),
      /*as_learner=*/false);
}

void Birth::become(const peer::Birth& birth, bool as_learner) {
  state_ = State::kSaving;
  birth_ = birth;
  host_.log(LogLevel::kInfo,
            base::concat("this node joins cluster incarnation ", peer::hex(birth.incarnation),
                         " as a ", as_learner ? "learner" : "voter"));
  if (events_.born) events_.born(*birth_, as_learner);
}

absl::Status Birth::received(const peer::Birth& birth) {
  const absl::StatusOr<replication::Membership> founding = founding_membership(birth);
  if (!founding.ok()) return founding.status();
  if (state_ != State::kUnborn) {
    if (birth.incarnation == birth_->incarnation) {
      if (birth.record == birth_->record) return absl::OkStatus();
      return absl::AlreadyExistsError(
          "its cluster and this one have grown from two copies of one data directory, and cannot "
          "be joined");
    }
    return absl::FailedPreconditionError(
        base::concat("cluster incarnation ", peer::hex(birth_->incarnation), " here, ",
                     peer::hex(birth.incarnation),
                     " offered: two clusters use the same cluster-id; check peers on both"));
  }
  if (restored()) {
    outdated_ |= birth.incarnation == settings_.incarnation && has_grown(birth);
    return absl::FailedPreconditionError(base::concat(
        "cluster incarnation ", peer::hex(birth.incarnation),
        " offered, but this data directory was restored to found ",
        peer::hex(settings_.incarnation), " anew; start with an empty one to join that cluster"));
  }
  if (absl::Status status = check_incarnations(birth); !status.ok()) return status;
  const replication::Member* self = founding->find(settings_.node);
  const bool bound = self != nullptr && self->voter && self->instance == settings_.instance;
  if (bound) {
    if (awaits_restore()) return refuse_empty_cluster();
    if (absl::Status status = check_peers(*founding); !status.ok()) return status;
  }
  become(birth, /*as_learner=*/!bound);
  return absl::OkStatus();
}

// An error if a peer is a member of another cluster than the one that is offered. Only an operator
// knows which of the two this node belongs to.
absl::Status Birth::check_incarnations(const peer::Birth& birth) const {
  for (const auto& [node, peer] : peers_) {
    if (!peer.hello || unborn(*peer.hello) || peer.hello->incarnation == birth.incarnation) {
      continue;
    }
    return absl::FailedPreconditionError(
        base::concat("cluster incarnation ", peer::hex(birth.incarnation), " offered, but node ",
                     node.value(), " is a member of ", peer::hex(peer.hello->incarnation)));
  }
  return absl::OkStatus();
}

absl::Status Birth::refuse_empty_cluster() {
  if (!std::exchange(refused_empty_, true)) {
    host_.log(LogLevel::kError,
              "ALARM: an empty cluster was founded by a node without restore-from, and this node "
              "does not join it. To restore, give all nodes that option and empty directories; to "
              "join, start this node without it");
  }
  return absl::FailedPreconditionError("it offers an empty cluster, but restore-from is set here");
}

// The founder and this node must have the same list of peers, as both wait for "all configured
// peers".
absl::Status Birth::check_peers(const replication::Membership& founding) const {
  const std::string here = ids(settings_.seed), there = ids(founding);
  if (here == there) return absl::OkStatus();
  return absl::FailedPreconditionError(
      base::concat("peers ", here, " are configured here, ", there,
                   " where the cluster was founded: give all nodes the same peers"));
}

void Birth::durable() {
  CHECK(state_ == State::kSaving);
  state_ = State::kMember;
  for (const auto& [node, peer] : peers_) offer(node, peer);
}

void Birth::offer(NodeId node, const Peer& peer) {
  if (state_ != State::kMember || !peer.linked) return;
  // A standalone node and its backup have one incarnation, and each may have grown. Only the
  // founding record tells their clusters apart, so it goes before all else to members too.
  if (!unborn(*peer.hello) && !has_grown(*birth_)) return;
  if (unborn(*peer.hello) && peer.member_instance == peer.hello->instance) {
    host_.log(LogLevel::kWarning,
              base::concat("node ", node.value(), ", instance ", peer::hex(peer.hello->instance),
                           ", is a member, but its data directory was restored from a backup made "
                           "before it joined: start that node with an empty directory"));
    return;
  }
  if (events_.send) events_.send(node, *birth_);
}

std::string Birth::waiting_for() const {
  if (state_ == State::kMember) return {};
  if (state_ == State::kSaving) return "the disk";
  if (outdated_) return "an empty data directory here: this backup is older than its cluster";
  if (!is_in_seed()) return "the members to list this node in peers";
  std::string down;
  NodeId lowest = settings_.node;
  for (const replication::Member& member : settings_.seed.members) {
    if (member.id == settings_.node) continue;
    const Peer& peer = peers_.at(member.id);
    if (peer.hello && !unborn(*peer.hello) && restored()) {
      return base::concat("node ", member.id.value(),
                          " to be started with an empty data directory");
    }
    if (peer.hello && !unborn(*peer.hello) && refused_empty_) {
      return base::concat("node ", member.id.value(),
                          " to be started with restore-from and an empty data directory");
    }
    if (peer.hello && !unborn(*peer.hello)) {
      return base::concat("a member of cluster incarnation ", peer::hex(peer.hello->incarnation),
                          " to let this node in");
    }
    if (!peer.linked) down += base::concat(" ", member.id.value());
    lowest = std::min(lowest, member.id);
  }
  const bool several = down.rfind(' ') != 0;
  if (!down.empty()) return base::concat(several ? "peers" : "peer", down, " to be up");
  if (restored()) return "this node to found the cluster";
  return base::concat("node ", lowest.value(), " to found the cluster");
}

}  // namespace kvorum::server
