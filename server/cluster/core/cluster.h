// The node as a member of its cluster: owns the parts, and calls them in the right order when time
// passes, a link comes or goes, or the replica's role changes. A standalone node is a cluster of
// one. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/cluster/core/cluster_listener.h"
#include "server/cluster/core/declared_members.h"
#include "server/cluster/core/keyspace_check.h"
#include "server/cluster/core/log_borrower.h"
#include "server/cluster/core/member_watch.h"
#include "server/cluster/core/peer_dispatcher.h"
#include "server/cluster/core/peer_renames.h"
#include "server/cluster/core/replica_driver.h"
#include "server/cluster/core/snapshot_turns.h"
#include "server/cluster/core/stuck_snapshot_watch.h"
#include "server/cluster/core/succession.h"
#include "server/cluster/core/witnesses.h"
#include "server/cluster/core/write_path.h"
#include "server/cluster/leadership/leader_watch.h"
#include "server/cluster/leadership/read_index.h"
#include "server/cluster/links/peer_sessions.h"
#include "server/cluster/members/birth.h"
#include "server/cluster/members/copy_check.h"
#include "server/cluster/members/handshake.h"
#include "server/cluster/members/member_links.h"
#include "server/cluster/members/own_membership.h"
#include "server/cluster/members/version_keeper.h"
#include "server/cluster/merge/orphan_merge.h"
#include "server/cluster/merge/orphan_offer.h"
#include "server/cluster/pubsub/left_behind.h"
#include "server/cluster/pubsub/message_receiver.h"
#include "server/cluster/pubsub/message_sender.h"
#include "server/cluster/requests/busy_nodes.h"
#include "server/cluster/requests/cluster_pause.h"
#include "server/cluster/requests/missed_kills.h"
#include "server/cluster/requests/node_requests.h"
#include "server/cluster/requests/secret_check.h"
#include "server/cluster/requests/silence_watch.h"
#include "server/cluster/settings/file_edits.h"
#include "server/cluster/shipping/log_lender.h"
#include "server/cluster/shipping/shipper.h"
#include "server/cluster/shipping/snapshot_transfer.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"

namespace kvorum::server {

class Node;
class SubscriberReports;

class Cluster final : public ClusterView, private ReplicaDriver::Listener {
 public:
  explicit Cluster(Node& node);
  ~Cluster();

  // Call it once, before anything else.
  void report_to(ClusterListener& listener) {
    listener_ = &listener;
    dispatcher_.report_to(listener);
  }
  // This node is not yet a member of any cluster: talks to the configured peers (`seed`) until it
  // is born or told to join. `born` makes that durable; start() follows.
  void form(const storage::Identity& identity, replication::Membership seed,
            std::function<void(const peer::Birth&, bool learner)> born);
  void birth_durable() { birth_->durable(); }
  bool heard_all_uninitialised() const { return birth_->heard_all_uninitialised(); }
  // Call it when the log is loaded and node.log() has started, as a follower.
  void start(ClusterStart start);
  bool forming() const { return birth_ != nullptr && !birth_->member(); }
  bool restore_is_due() const { return birth_ != nullptr && birth_->restore_is_due(); }
  // What forming waits for, for the error of a client: "peers 2 3 to be up".
  std::string forming_waits_for() const;
  // It has no founding record, and no other member.
  bool standalone() const {
    return birth_ == nullptr && started() && membership().members.size() == 1;
  }
  // The membership with a new learner: see add_member(). A standalone node first saves the founding
  // record that it offers to new nodes, and blocks for that. REQUIRES: it leads.
  [[nodiscard]] absl::StatusOr<replication::Membership> with_member(const PeerAddress& added,
                                                                    bool stays_learner);
  void options_changed();
  Standings& standings() { return standings_; }
  const Standings& standings() const { return standings_; }
  const Witnesses& witnesses() const { return witnesses_; }
  FileEdits& file_edits() { return file_edits_; }

  // --- Time.
  // The readings of this node's clocks. Returns the cluster's time of day.
  int64_t read_clocks(int64_t monotonic_us, int64_t wall_us);
  void tick();

  // --- What the log reports.
  void log_tail_lost(storage::Position kept);
  // A snapshot is durable, and its cut is a record that is no longer in the log: a full disk has
  // cut it off. It was committed and applied here, and other nodes have it on disk. The log begins
  // anew after the cut.
  void log_replaced(const storage::SnapshotInfo& info) { snapshot_installed(nullptr, info, false); }

  // --- Peers.
  // A message from another node, on a connection that it has dialled: REPLCONF with one of our own
  // words.
  void receive(Session& session, resp::Arguments arguments) {
    dispatcher_.receive(session, arguments);
  }
  void session_closed(Session& session);

  // --- Passed on to a part; see its header.
  void keep_alive() { driver_.keep_alive(); }
  void step_down() { driver_.step_down(); }
  bool transfer(storage::NodeId to) { return succession_.transfer(to); }
  bool keyspace_differs() const { return keyspace_check_.differs(); }

  // --- The parts.
  VersionKeeper& versions() { return versions_; }
  const VersionKeeper& versions() const { return versions_; }
  StartProbe& start_probe() { return start_probe_; }
  const Whereabouts& whereabouts() const { return whereabouts_; }
  CopyCheck& copy_check() { return copy_check_; }
  const LeaderWatch& leader_watch() const { return leader_watch_; }
  ReadIndex& read_index() { return read_index_; }
  const SnapshotTransfer& snapshots() const { return snapshots_; }
  SnapshotTurns& snapshot_turns() { return snapshot_turns_; }
  const OrphanMerge& orphan_merge() const { return orphan_merge_; }
  OrphanOffer& orphan_offer() { return orphan_offer_; }
  MessageSender& message_sender() { return message_sender_; }
  const MessageSender& message_sender() const { return message_sender_; }
  MessageReceiver& message_receiver() { return message_receiver_; }
  LeftBehind& left_behind() { return left_behind_; }
  SubscriberReports& subscriber_reports() { return *subscriber_reports_; }
  BusyNodes& busy_nodes() { return busy_nodes_; }
  NodeRequests& requests() { return requests_; }
  ClusterPause& pause() { return pause_; }
  MissedKills& missed_kills() { return missed_kills_; }
  ReplicaDriver& driver() { return driver_; }
  const ReplicaDriver& driver() const { return driver_; }
  WritePath& write_path() { return write_path_; }
  DeclaredMembers& declared_members() { return declared_members_; }
  LogBorrower& log_borrower() { return log_borrower_; }
  Succession& succession() { return succession_; }
  KeyspaceCheck& keyspace_check() { return keyspace_check_; }
  const KeyspaceCheck& keyspace_check() const { return keyspace_check_; }

 private:
  void make_birth(replication::Membership seed, std::optional<peer::Birth> birth,
                  std::function<void(const peer::Birth&, bool learner)> born);
  absl::Status found_alone(const replication::Membership& first);
  void update_keep_recent();
  void region_changed();
  void tick_as_leader();
  void raise_to_running_version();
  void update_may_campaign();
  void keyspace_dropped();

  // What the parts report.
  void leadership_ended() override;
  void membership_changed() override;
  void role_changed() override;
  void progressed() override { write_path_.open_gates(); }
  void update_outage();
  void removed_changed();
  void link_ready(storage::NodeId peer, const peer::Hello& hello);
  void link_lost(storage::NodeId peer);
  void version_noted(uint32_t version);
  void snapshot_sent(storage::NodeId follower, storage::Position cut);
  void snapshot_installed(std::unique_ptr<storage::Keyspace> keyspace,
                          const storage::SnapshotInfo& info, bool keyspace_only);

  Node& node_;
  ClusterListener* listener_ = nullptr;
  std::unique_ptr<Birth> birth_;  // null: a standalone node, or one that is loading
  ClusterStart::SaveBirth save_birth_;
  bool keeps_recent_ = false;
  // Each part may use those before it.
  PeerSessions sessions_;
  VersionKeeper versions_;
  StartProbe start_probe_;
  Whereabouts whereabouts_;
  MemberLinks member_links_;
  CopyCheck copy_check_;
  OwnMembership own_membership_;
  Handshake handshake_;
  LeaderWatch leader_watch_;
  ReadIndex read_index_;
  Shipper shipper_;
  SnapshotTransfer snapshots_;
  OrphanMerge orphan_merge_;
  OrphanOffer orphan_offer_;
  const std::unique_ptr<SubscriberReports> subscriber_reports_;
  MessageSender message_sender_;
  MessageReceiver message_receiver_;
  LeftBehind left_behind_;
  BusyNodes busy_nodes_;
  NodeRequests requests_;
  SecretCheck secret_check_;
  SilenceWatch silence_watch_;
  ClusterPause pause_;
  MissedKills missed_kills_;
  ReplicaDriver driver_;
  WritePath write_path_;
  Standings standings_;
  PeerRenames renames_;
  SnapshotTurns snapshot_turns_;
  Succession succession_;
  MemberWatch member_watch_;
  DeclaredMembers declared_members_;
  KeyspaceCheck keyspace_check_;
  FileEdits file_edits_;
  Witnesses witnesses_;
  StuckSnapshotWatch stuck_snapshot_watch_;
  LogLender log_lender_;
  LogBorrower log_borrower_;
  PeerDispatcher dispatcher_;
};

}  // namespace kvorum::server
