// The node as a member of its cluster: gives the replica its inputs, does what its Ready says with
// the log, and carries messages over the links. docs/replication.md is the contract. A lone node is
// a cluster of one. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "replication/replica.h"
#include "server/cluster/leadership/digest_vote.h"
#include "server/cluster/leadership/disk_watch.h"
#include "server/cluster/leadership/hand_over.h"
#include "server/cluster/leadership/outage_watch.h"
#include "server/cluster/leadership/read_index.h"
#include "server/cluster/links/peer_link.h"
#include "server/cluster/members/birth.h"
#include "server/cluster/members/membership_keeper.h"
#include "server/cluster/members/version_keeper.h"
#include "server/cluster/merge/orphan_merge.h"
#include "server/cluster/merge/orphan_offer.h"
#include "server/cluster/pubsub/message_receiver.h"
#include "server/cluster/pubsub/message_sender.h"
#include "server/cluster/pubsub/subscriber_reports.h"
#include "server/cluster/requests/busy_nodes.h"
#include "server/cluster/requests/cluster_pause.h"
#include "server/cluster/requests/node_requests.h"
#include "server/cluster/shipping/shipper.h"
#include "server/cluster/shipping/snapshot_transfer.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/session/cluster_interface.h"
#include "server/engine/session/output_queue.h"
#include "storage/log/identity.h"

namespace kvorum::server {

class Node;
class Session;

// What the replica has to know from the data directory.
struct ClusterStart {
  storage::Identity identity;
  storage::HardState hard_state;
  replication::TermIndex log;
  storage::Position commit;
  replication::Membership membership;
  storage::Lsn membership_lsn{0};
  std::optional<replication::Membership> earlier_membership;
  storage::Lsn earlier_membership_lsn{0};
  bool newborn = false;
  storage::Position claim;
  bool claim_unknown = false;
  bool cut_by_damage = false;
  storage::Lsn known_membership{0};
  uint64_t log_time_ms = 0;          // time of day in the newest record
  std::optional<peer::Birth> birth;  // offered to nodes that come later; a node alone has none
};

class Cluster {
 public:
  explicit Cluster(Node& node);
  ~Cluster();

  // This node is not yet a member of any cluster: talks to the configured peers (`seed`) until it
  // is born or told to join. `born` makes that durable; start() follows.
  void form(const storage::Identity& identity, replication::Membership seed,
            std::function<void(const peer::Birth&, bool learner)> born);
  void birth_durable() { birth_->durable(); }
  // Call it when the log is loaded and node.log() has started, as a follower.
  void start(ClusterStart start);
  bool started() const { return replica_ != nullptr; }
  bool forming() const { return birth_ != nullptr && !birth_->member(); }
  // What forming waits for, for the error of a client: "peers 2 3 to be up".
  std::string forming_waits_for() const;

  // --- Time.
  // The readings of this node's clocks. Returns the cluster's time of day.
  int64_t read_clocks(int64_t monotonic_us, int64_t wall_us);
  void tick();
  // Proposes the records that this turn has sealed, sends them to the followers, and does what the
  // replica wants.
  void end_turn();
  // During long work (base/long_work.h): tells the peers that this node is alive, if a heartbeat is
  // due. It sends, and does nothing else.
  void keep_alive();

  // --- What the log reports.
  void log_persisted(storage::Position durable, const storage::HardState& saved);
  void log_tail_lost(storage::Position kept);
  // A snapshot is durable, and its cut is a record that is no longer in the log: a full disk has
  // cut it off. It was committed and applied here, and other nodes have it on disk. The log begins
  // anew after the cut.
  void log_replaced(const storage::SnapshotInfo& info) { snapshot_installed(nullptr, info, false); }
  // A digest record was applied: `digest` is the keyspace's with everything up to it.
  void digest_reached(storage::Lsn lsn, storage::Digest digest);

  // Records were dropped from the log and saved in this file.
  void orphans_saved(const std::string& path) { orphan_offer_.saved(path); }

  // --- Peers.
  void peer_connected(storage::NodeId peer);
  void peer_received(storage::NodeId peer, std::string_view bytes);
  void peer_sent(storage::NodeId peer);
  void peer_closed(storage::NodeId peer, std::string_view reason);
  // A message from another node, on a connection that it has dialled: REPLCONF with one of our own
  // words.
  void receive(Session& session, resp::Arguments arguments);
  void session_closed(Session& session);
  // The link to a peer, if it is up. Null if not, and for this node and nodes that are not members.
  PeerLink* ready_link(storage::NodeId peer);
  // The peer's build knows the cluster's time of day (ClusterTime::kSince).
  bool tells_time(storage::NodeId peer);
  // The same, but null unless the peer has joined our cluster and may be sent records of our log.
  PeerLink* member_link(storage::NodeId peer);

  // --- For commands.
  // What the engine needs to know of the cluster. Node::cluster_status() is always an equal copy.
  ClusterStatus status() const;
  // This node executes: it leads, has applied its whole log, and may accept writes.
  bool leads() const;
  // It leads, but does not know the time of day yet, because the voters' clocks that it has heard
  // of disagree. For a moment, until the other voters have answered, commands that need the time
  // cannot be executed.
  bool time_unknown() const;
  // The time of day to write into records and snapshots. While it is not known, this is the newest
  // time in the log: a wrong clock's time would be believed after the next start.
  uint64_t time_to_write_ms() const;
  storage::NodeId leader() const;
  std::string leader_address() const;  // host:port; empty: no leader known
  // There has been no leader to ask for longer than an election takes. Commands that need one are
  // refused at once, until there is.
  bool outage() const { return outage_watch_.outage(); }
  storage::Term term() const { return replica_->term(); }
  const replication::Replica& replica() const { return *replica_; }
  const replication::Membership& membership() const { return replica_->membership(); }
  // The membership in force at the newest applied record; nullptr: a newer one has to be applied
  // first.
  const replication::Membership* applied_membership() const;
  // The cluster's version; a node alone has one too. The log, snapshots and backups contain nothing
  // that a later version introduced (storage/disk/cluster_version.h). It never falls, but a node
  // that has just started or become leader may not know the newest one before replica().settled().
  // REQUIRES: started().
  uint32_t version() const { return replica_->version(); }
  VersionKeeper& versions() { return versions_; }
  // The identity file of the data directory has this version now.
  void directory_version_noted(uint32_t version);
  size_t voters() const { return voters_; }
  // By the membership in this log. Damage may have taken a newer one: see leads_alone().
  bool only_voter() const { return voters_ == 1 && replica_->is_voter(); }
  // The only voter, which leads, or will in a moment if its disk has room. False if damage has
  // taken records that no other node has: then it never leads.
  bool leads_alone() const {
    return only_voter() && (!replica_->doubtful() || replica_->may_waive_doubt());
  }
  // Local reads are refused: this keyspace differs from the majority's, or has not caught up since
  // it began empty.
  bool reads_refused() const;
  GateView gate_view() const;
  ReadIndex& read_index() { return read_index_; }
  // A read at this clock reading waits until reads_until_us() reaches what this returns.
  int64_t confirm_leadership(int64_t read_us) {
    return confirming_us_ = replica_->confirm_leadership(read_us);
  }
  void options_changed();
  // Tells followers the commit index soon: one of them was just sent something that refers to a
  // newer commit than it knows.
  void tell_commit() { replica_->tell_commit(); }
  // Appends it to the log; it is in force by the end of this turn. REQUIRES: leads(), no record is
  // open, may_change_membership().
  storage::Position change_membership(const replication::Membership& changed);
  // As far as this node knows, it is no longer a member, and it has no leader. It answers neither
  // reads nor writes and does not campaign.
  bool removed() const { return removed_; }
  // It leads only until its own removal is committed. New writes should wait for the next leader.
  bool being_removed() const { return leads() && !replica_->is_voter(); }
  // Hands leadership to another node; 0: to the voter with the most complete log. False: there is
  // no such node.
  bool transfer(storage::NodeId to);
  // Call it before a clean stop, at each tick, until it returns true: then nothing needs this node
  // any more. A leader hands leadership over first. `patient`: there is still time to wait for
  // that, and for commands that have not been executed. Those that have been are waited for anyway.
  bool may_stop(bool patient);
  // Gives up leadership, though there is no successor. Commands that wait to be executed here are
  // refused.
  void step_down();
  NodeRequests& requests() { return requests_; }
  ClusterPause& pause() { return pause_; }
  BusyNodes& busy_nodes() { return busy_nodes_; }
  // FAILOVER: see HandOver. REQUIRES: leads(), !handing_over().
  [[nodiscard]] absl::Status hand_over(const HandOver::Request& request);
  bool handing_over() const { return hand_over_.in_progress(); }
  void abort_hand_over() {
    hand_over_.abort(*replica_);
    update_status();
  }
  std::string_view hand_over_state() const;  // as INFO shows it
  // Published messages.
  MessageSender& message_sender() { return message_sender_; }
  const MessageSender& message_sender() const { return message_sender_; }
  MessageReceiver& message_receiver() { return message_receiver_; }
  // There has been a leader since this node started.
  bool has_had_leader() const { return has_had_leader_; }

  // For INFO.
  const DigestVote& digests() const { return digests_; }
  const SnapshotTransfer& snapshots() const { return snapshots_; }
  const std::map<storage::NodeId, std::unique_ptr<PeerLink>>& links() const { return links_; }
  int64_t leader_heard_us() const { return heard_us(leader()); }  // monotonic; 0: never
  int64_t leader_lost_us() const {
    return leader_lost_us_;
  }  // since when there is none; 0: there is
  bool keyspace_differs() const { return differs_; }
  const OrphanMerge& orphan_merge() const { return orphan_merge_; }
  const OrphanOffer& orphan_offer() const { return orphan_offer_; }

  // --- For the transfer of snapshots.
  // A received snapshot is durable: the node's keyspace and log go on from it.
  void snapshot_installed(std::unique_ptr<storage::Keyspace> keyspace,
                          const storage::SnapshotInfo& info, bool keyspace_only);
  void snapshot_sent(storage::NodeId follower, storage::Position cut);
  const storage::Identity& identity() const { return identity_; }

 private:
  // cluster.cc
  // Tells the replica of all sealed records. Always before anything that may end its leadership:
  // otherwise it would not know that they have to be cut off.
  void propose_sealed();
  void do_ready();
  void do_role_change();
  void do_log_changes(const replication::Ready& ready);
  void send(const replication::Message& message);
  void send_held();
  void stop_leading();
  void propose_membership();
  void propose_digest();
  void look_at_digests();
  void look_at_disk();
  void look_at_hand_over();
  void find_own_binding();
  void log_wrong_clocks();
  void warn_of_damage();
  void after_commit();
  void advance_time();

  // cluster_leader.cc
  void update_status();
  bool transferring() const { return leads() && replica_->transferring(); }
  void log_election();
  void log_missing_leader();
  void update_outage();
  void hang_up_on_the_silent();
  int64_t heard_us(storage::NodeId peer) const;  // when it last said anything; 0: never
  size_t voters_heard_since(int64_t since_us) const;
  std::string silent_voters() const;

  // cluster_members.cc
  void do_membership_change();
  std::map<storage::NodeId, std::vector<std::string>> known_addresses() const;
  void review_links();
  void drop_link(storage::NodeId peer);
  void drop_nonmembers();
  void look_at_members();
  void update_removed();
  void tell_members(storage::NodeId peer);
  void link_refused(storage::NodeId peer, std::string_view error);
  absl::Status check_dialler(const peer::Hello& ours, const peer::Hello& theirs) const;
  absl::Status check_unknown_node(const peer::Hello& theirs) const;
  void handle(Session& session, const peer::Members& members);

  // cluster_peers.cc
  void open_link(storage::NodeId peer, std::vector<std::string> addresses);
  void make_birth(replication::Membership seed, std::optional<peer::Birth> birth,
                  std::function<void(const peer::Birth&, bool learner)> born);
  peer::Hello our_hello() const;
  void link_ready(storage::NodeId peer, const peer::Hello& hello);
  void link_lost(storage::NodeId peer);
  absl::Status replace_session(Session& session, const peer::Hello& hello);
  void close_sessions_of(storage::NodeId peer, int64_t created_until_us);
  void handle_message(Session& session, resp::Arguments arguments);
  void log_refusal(const Session& session, const peer::Hello& theirs, std::string_view reason);
  bool may_log_unauthenticated();
  void handle(Session& session, replication::Message& message);
  void handle(Session& session, const peer::Part& part);
  void handle(Session& session, const peer::DirectoryVersion& noted);
  void handle(Session& session, const peer::Birth& birth);
  void handle(Session& session, peer::SnapshotChunk& chunk);
  void handle(Session& session, const peer::SnapshotAck& ack);
  void handle(Session& session, const peer::SnapshotWanted& wanted);
  void handle(Session& session, peer::Commands& commands);
  void handle(Session& session, const peer::Replies& replies);
  void handle(Session& session, const peer::Messages& messages);
  void handle(Session& session, const peer::MessagesAck& ack);
  void handle(Session& session, const peer::Forward& forward);
  void handle(Session& session, const peer::Relay& relay);
  void handle(Session& session, const peer::Gone& gone);
  void handle(Session& session, const peer::Recall& recall);
  void handle(Session& session, const peer::ReadIndex& request);
  void handle(Session& session, const peer::ReadIndexAck& ack);
  void handle(Session& session, const peer::Published& published);
  void handle(Session& session, const peer::Subscribers& report);
  void handle(Session& session, const peer::Used& used);
  void handle(Session& session, const peer::DigestReport& report);
  void handle(Session& session, const peer::Differs& differs);
  void handle(Session& session, const peer::Orphans& orphans);
  void handle(Session& session, const peer::OrphansAck& ack);
  void handle(Session& session, const peer::Request& request);
  void handle(Session& session, const peer::Answer& answer);
  void handle(Session& session, const peer::Pause& pause);
  void handle(Session& session, const peer::Busy& busy);
  void handle(Session& session, const peer::Hello& hello);

  Node& node_;
  Host& host_;
  const uint64_t start_number_;  // Hello::start
  storage::Identity identity_;
  std::unique_ptr<Birth> birth_;
  std::unique_ptr<replication::Replica> replica_;
  size_t voters_ = 0;
  std::map<storage::NodeId, std::unique_ptr<PeerLink>> links_;
  std::map<storage::NodeId, peer::Hello> hellos_;    // of peers whose link is ready
  std::map<storage::NodeId, std::string> refusals_;  // logged, by node id
  int64_t next_unauthenticated_log_us_ = 0;          // for the rate limit of log lines about them
  // Links to nodes that were removed, and when to close them; 0: the removal is not committed yet.
  std::map<storage::NodeId, int64_t> closing_links_;
  std::optional<peer::Members> newest_members_;  // with the highest lsn
  // By session: the last MEMBERS message, if no other message has come since. A VOTE that follows
  // is judged by it.
  std::map<uint64_t, peer::Members> members_before_vote_;
  bool told_removed_ = false;  // a member has said so, and no leader since
  // The member that said so; it may be wrong, if its log was behind. This node does not campaign
  // until that member lets it in, or until there is a leader.
  storage::NodeId barred_by_{0};
  bool removed_ = false;
  bool waits_for_add_ = false;  // a member does not know this node: logged, with what to do
  storage::Lsn reviewed_{0};    // committed membership that the links match
  storage::Lsn announced_{0};   // leading: newest membership that all were told
  std::map<uint64_t, peer::PartAssembler> parts_;  // by session: a long message that is arriving
  Shipper shipper_;
  SnapshotTransfer snapshots_;
  DigestVote digests_;
  DiskWatch disk_watch_;
  OutageWatch outage_watch_;
  HandOver hand_over_;
  ReadIndex read_index_;
  MessageReceiver message_receiver_;
  VersionKeeper versions_;
  NodeRequests requests_{node_, start_number_};
  ClusterPause pause_{node_};
  BusyNodes busy_nodes_{node_};
  OrphanMerge orphan_merge_;
  OrphanOffer orphan_offer_;
  SubscriberReports subscriber_reports_;
  MessageSender message_sender_;
  std::vector<replication::Message> held_;  // sent when the hard state is saved
  mutable std::vector<storage::Lsn> durable_on_;
  // The committed membership whose record a full disk has cut off the log; 0: none.
  storage::Lsn lost_membership_lsn_{0};
  replication::Membership lost_membership_;
  storage::Position proposed_;  // leading: end of the log, as the replica knows it
  storage::NodeId shown_leader_{0};
  storage::Term shown_term_{0};
  std::map<storage::NodeId, int64_t> heard_us_;  // see heard_us()
  int64_t leader_lost_us_ = 0;
  int64_t led_us_ = 0;         // when may_stop() last found it leading
  int64_t patient_us_ = 0;     // when it was last called with `patient`
  int64_t leaderless_us_ = 0;  // since when there is no leader, if that was logged
  int64_t confirming_us_ = 0;  // the newest that confirm_leadership() returned; 0: it is reached
  int64_t advanced_us_ = 0;    // last advance_time()
  // Since then: when the others were last sent a sign of life, and the longest time that they had
  // to wait for one.
  int64_t sign_us_ = 0, silent_us_ = 0;
  int64_t last_digest_us_ = 0, next_clock_log_us_ = 0;
  storage::Lsn digest_lsn_{0};
  bool differs_ = false;
  // Local reads are refused until this record is applied, as clients may have seen what is before
  // it. At first the highest lsn: this data directory began empty or with a backup, and clients may
  // have seen everything up to the first committed membership that binds it.
  storage::Lsn reads_from_{UINT64_MAX};
  bool doubted_ = false;
  bool has_had_leader_ = false;
  bool in_ready_ = false;
};

}  // namespace kvorum::server
