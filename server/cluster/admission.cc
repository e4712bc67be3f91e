#include "server/cluster/admission.h"

#include <span>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/members/birth.h"
#include "server/cluster/members/birth_file.h"
#include "server/cluster/members/growth.h"
#include "server/cluster/members/last_copy.h"
#include "server/engine/access/safe_login.h"
#include "server/engine/access/users.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/persistence/loader.h"
#include "storage/disk/old_formats.h"
#include "storage/log/restored_membership.h"

namespace kvorum::server {

namespace {

// The membership of a node that runs alone: in force if the log has none.
replication::Membership lone_membership(const Options& options, const storage::Identity& identity) {
  replication::Membership membership = configured_membership(options);
  membership.version = identity.version;
  membership.members = {{identity.node, {}, identity.instance, true}};
  membership.write_quorum = replication::WriteQuorum();
  return membership;
}

}  // namespace

absl::Status Admission::admit(storage::DataDirectory& directory, std::function<void()> load) {
  directory_ = &directory;
  load_ = std::move(load);
  if (!options_.role().holds_data && directory_->identity.restored) {
    return absl::FailedPreconditionError(base::concat(
        directory_->path,
        ": a restored data directory founds a cluster, which a witness cannot do; restore it at a "
        "data node, and start the witness with an empty directory"));
  }
  if (storage::is_member(directory_->identity)) {
    absl::Status usable = check_last_copy(host_.file_system(), directory_->path);
    if (!usable.ok()) return usable;
    absl::StatusOr<peer::Birth> birth = load_birth(host_.file_system(), directory_->path);
    if (!birth.ok() && !absl::IsNotFound(birth.status())) return birth.status();
    if (birth.ok()) birth_ = *std::move(birth);
    if (absl::Status status = check_grown(); !status.ok()) return status;
    const bool founds =
        directory_->identity.restored && !birth_.has_value() && lists_others(options_);
    if (!founds) {
      load_();
      return absl::OkStatus();
    }
  } else if (!lists_others(options_)) {
    return absl::FailedPreconditionError(
        base::concat(directory_->path,
                     ": this directory was made for a cluster that it has not joined yet; list "
                     "the other nodes in peers, or empty it for a standalone node"));
  }
  if (const std::string why = why_login_is_unsafe(options_, users_, NodeCount::kSeveral);
      !why.empty()) {
    return absl::FailedPreconditionError(why);
  }
  if (storage::is_member(directory_->identity)) {
    host_.log(LogLevel::kInfo,
              "a restored data directory: waiting for all other nodes to start with empty "
              "directories, to form a new cluster");
  } else {
    host_.log(LogLevel::kInfo, "not a member of a cluster yet: waiting for its other nodes");
  }
  forms_ = true;
  absl::StatusOr<replication::Membership> seed = first_membership();
  if (!seed.ok()) return seed.status();
  cluster_.form(directory_->identity, *std::move(seed),
                [this](const peer::Birth& birth, bool learner) { born(birth, learner); });
  return absl::OkStatus();
}

// What this node would found a cluster with. Restored data keeps its options, and its version until
// that is raised like any cluster's.
absl::StatusOr<replication::Membership> Admission::first_membership() const {
  replication::Membership first = configured_membership(options_);
  first.version = host_.newest_version();
  if (!directory_->identity.restored) return first;
  const auto stored = storage::load_restored_membership(host_.file_system(), directory_->path);
  if (!stored.ok()) return stored.status();
  if (replication::Membership kept; replication::decode_membership(*stored, kept)) {
    kept.members = std::move(first.members);
    first = std::move(kept);
  }
  first.version = directory_->identity.version;
  // The new cluster may have fewer nodes than the quorum.
  if (first.write_quorum.needed(first.members.size()) > first.members.size()) {
    first.write_quorum = replication::WriteQuorum(replication::WriteQuorum::kAll);
  }
  return first;
}

// The order of these steps is that of birth.h: after a crash at any point the next start can go on.
void Admission::born(const peer::Birth& birth, bool learner) {
  storage::FileSystem& files = host_.file_system();
  const auto founding = founding_membership(birth);
  CHECK(founding.ok());
  absl::Status status = save_birth(files, directory_->path, birth);
  if (status.ok() && !storage::is_member(directory_->identity)) {
    // An earlier process has drawn this instance. It may have joined and acknowledged records, and
    // these files may be a copy from before that: nothing in them would show it.
    directory_->identity.copied |=
        directory_->identity.boot > 1 && !cluster_.heard_all_uninitialised();
    status = storage::join_cluster(files, *directory_, birth.incarnation, birth.hash_seed,
                                   founding->version);
  }
  if (!status.ok()) {
    host_.log(LogLevel::kError,
              base::concat("cannot become a member of the cluster: ", status.message()));
    host_.stopped(1);
    return;
  }
  host_.log(LogLevel::kInfo, learner ? "joining an existing cluster: this node is a learner "
                                       "until it has caught up"
                                     : "the new cluster is formed, with this node as a voter");
  birth_ = birth;
  cluster_.birth_durable();
  load_();
}

// The options that the first node had while it was standalone would leave it without a secret, open
// to anybody and refused by the other members.
absl::Status Admission::check_grown() const {
  const std::string missing = missing_for_growth(options_);
  if (!birth_.has_value() || !has_grown(*birth_) || missing.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      base::concat(directory_->path,
                   ": MEMBER ADD has made this node a member of a cluster, and its configuration "
                   "lacks ",
                   missing));
}

absl::Status Admission::grown(const peer::Birth& birth) {
  const absl::Status status = save_birth(host_.file_system(), directory_->path, birth);
  if (!status.ok()) {
    return absl::InternalError(base::concat("cannot found the cluster: ", status.message()));
  }
  birth_ = birth;
  host_.log(LogLevel::kInfo,
            "this node is now the first member of a cluster: from now on it starts only with "
            "cluster-id, cluster-secret and peers (CONFIG REWRITE saves them)");
  return absl::OkStatus();
}

// Not by the option `peers`: a standalone node has it before it grows, and then nobody else has
// what is damaged here.
bool Admission::has_peers() const {
  return birth_.has_value() || forms_ || (cluster_.started() && !cluster_.standalone());
}

void Admission::start(LoadedLog result, bool newborn) {
  ClusterStart start;
  start.identity = directory_->identity;
  start.replica.hard_state = result.log.hard_state;
  start.replica.log = std::move(result.terms);
  start.replica.commit = log_.commit();
  start.replica.newborn = newborn;
  start.replica.claim = result.log.claim;
  start.replica.claim_unknown = result.log.claim_unknown;
  start.replica.cut_by_damage = result.log.cut_by_damage;
  start.replica.known_membership = result.log.membership;
  start.log_time_ms = result.time_ms;
  start.birth = birth_;
  start.save_birth = [this](const peer::Birth& birth) { return grown(birth); };
  if (!result.memberships.empty()) {
    start.replica.membership_lsn = result.memberships.back().first;
    start.replica.membership = std::move(result.memberships.back().second);
    result.memberships.pop_back();
    if (!result.memberships.empty()) {
      start.replica.earlier_membership_lsn = result.memberships.back().first;
      start.replica.earlier_membership = std::move(result.memberships.back().second);
    }
  } else if (birth_.has_value()) {
    begin_with_founding_record(start.replica);
  } else {
    start.replica.membership = lone_membership(options_, directory_->identity);
  }
  warn_of_standalone_data(start.replica.membership);
  warn_of_placeholders();
  cluster_.start(std::move(start));
}

// A node that has data starts all the same: a rolling upgrade must not take a cluster down.
void Admission::warn_of_placeholders() const {
  std::string why = why_login_is_unsafe(options_, users_, NodeCount::kOne);
  for (const auto& [name, rules] : users_.of_files().rules) {
    if (why.empty()) why = why_new_placeholder(name, "", rules);
  }
  if (!why.empty()) host_.log(LogLevel::kWarning, base::concat("the login is unsafe: ", why));
}

void Admission::warn_of_standalone_data(const replication::Membership& membership) const {
  if (!lists_others(options_) || birth_.has_value() || membership.members.size() != 1) return;
  host_.log(LogLevel::kWarning,
            "this directory has the data of a standalone node, so this node does not join its "
            "peers. To grow it into a cluster, send it MEMBER ADD; to join a cluster, start it "
            "with an empty directory");
}

// The founding record is the first in every log of the cluster, and is committed from the
// beginning. A node that is not named in it gets it from the leader, like any other record.
void Admission::begin_with_founding_record(replication::ReplicaStart& start) {
  std::string_view bytes = birth_->record;
  storage::RecordView record;
  CHECK(storage::decode_record(birth_->incarnation, bytes, record) == storage::RecordError::kNone);
  CHECK(replication::decode_membership(record.payload, start.membership));
  const replication::Member* self = start.membership.find(directory_->identity.node);
  const bool founder = self != nullptr && self->instance == directory_->identity.instance;
  const storage::Position position{record.header.term, record.header.lsn};
  if (!founder) return;
  if (log_.last().lsn >= position.lsn) {
    // In a restored directory the log begins after the snapshot, without this record. The others
    // have to catch up with the snapshot first.
    start.membership_lsn = start.commit.lsn;
    return;
  }
  log_.accept(std::span(&record, 1));
  log_.commit_to(position);
  start.log.append(position);
  start.commit = position;
  start.membership_lsn = position.lsn;
  // A node that has a record has entered the record's term.
  start.hard_state.term = std::max(start.hard_state.term, position.term);
  log_.disk().save_hard_state(start.hard_state);
}

std::optional<SnapshotLabel> Admission::snapshot_label(bool another_node) const {
  // A snapshot holds the membership in force at its cut.
  const replication::Membership* membership = cluster_.driver().applied_membership();
  if (membership == nullptr) return std::nullopt;
  SnapshotLabel label{replication::encode_membership(*membership), cluster_.time_to_write_ms()};
  // The membership of a node alone names only this data directory. The snapshot is for another one,
  // which must not go by it.
  const bool lone = !birth_.has_value() && cluster_.membership().members.size() == 1;
  if (another_node && lone) label.membership.clear();
  // After a full disk the keyspace may be ahead of the log.
  const replication::TermIndex& terms = cluster_.replica().log();
  if (!lone && membership->version >= storage::kTermEndsVersion && terms.contains(log_.applied())) {
    label.term_ends = terms.term_ends(log_.applied().lsn, storage::kMaxTermEnds);
  }
  return label;
}

std::vector<storage::Lsn> Admission::follower_positions() const {
  std::vector<storage::Lsn> positions;
  if (!cluster_.leads()) return positions;
  for (const auto& [follower, progress] : cluster_.replica().progress()) {
    positions.push_back(progress.match.lsn);
  }
  return positions;
}

ClusterStorage::Supplement Admission::backup_supplement() const {
  return [birth = birth_](storage::FileSystem& files, const std::string& directory) {
    return birth.has_value() ? save_birth(files, directory, *birth) : absl::OkStatus();
  };
}

}  // namespace kvorum::server
