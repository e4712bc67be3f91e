// Sends and receives snapshots: a leader sends its newest one to followers whose log ends before
// the leader's begins, and to one whose keyspace differs; a follower receives, makes it durable,
// frees its own keys and loads those of the snapshot. A witness also fetches one whenever a
// snapshot is due there, and only stores it. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "replication/replica.h"
#include "server/cluster/members/member_links.h"
#include "server/cluster/shipping/snapshot_receiver.h"
#include "server/cluster/shipping/snapshot_sender.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/keys/key_access.h"
#include "server/engine/log/record_log.h"
#include "server/engine/options/options.h"
#include "server/engine/stats/statistics.h"

namespace kvorum::server {

class Persistence;
struct PublishedSnapshot;

class SnapshotTransfer {
 public:
  struct Events {
    // The follower has installed a snapshot, and its log goes on after `cut`.
    std::function<void(storage::NodeId follower, storage::Position cut)> sent;
    // keyspace_dropped() has become true.
    std::function<void()> dropped;
    // A received snapshot is durable: the node's keyspace and log go on from it. `keyspace` is null
    // if the node has applied the cut already, and only its log lacks it.
    std::function<void(std::unique_ptr<storage::Keyspace> keyspace,
                       const storage::SnapshotInfo& info, bool keyspace_only)>
        installed;
  };

  SnapshotTransfer(const ClusterView& cluster, const MemberLinks& member_links, Host& host,
                   const Options& options, const TurnClock& clock, RecordLog& log, KeyAccess& keys,
                   Persistence& persistence, Statistics& statistics, Events events);
  ~SnapshotTransfer();

  // Leading, every tick: begins and goes on with what followers need. A snapshot is taken if the
  // newest is too old.
  void serve();
  // This node is no longer the leader, or leads in another term: stops sending.
  void stop_sending();
  void link_lost(storage::NodeId follower);
  void handle(storage::NodeId from, const peer::SnapshotAck& ack);
  void handle(storage::NodeId from, const peer::SnapshotWanted& wanted);

  // Following.
  void handle(storage::NodeId from, peer::SnapshotChunk&& chunk);
  // Our keyspace differs: asks the leader for another one, every second until it comes.
  void want_keyspace(storage::Lsn at_least);
  void tick();
  // Not true of a snapshot that a witness has asked for: it lacks nothing meanwhile.
  bool receiving() const { return receiver_ != nullptr && (dropped_ || !fetches()); }
  // True while this node must not campaign. A transfer that lacks chunks does not count: only a
  // node's pre-vote tells a witness with a newer log that it has to step in.
  bool installs() const { return dropped_ || (receiving() && !receiver_->lacks_chunks()); }
  // True from when the keys are dropped to make room for a snapshot until that is installed. Only
  // the system database is left, as of the applied record. So the node must not read keys, apply
  // records, take snapshots or lead. Nothing but the end of the process stops the install.
  bool keyspace_dropped() const { return dropped_; }
  // The records after this one have to stay in memory, for the keyspace that is being loaded.
  storage::Lsn needs_records_after() const {
    return dropped_ ? receiver_->cut().lsn : storage::Lsn::max();
  }
  // While this node waits for a keyspace: how many more bytes of records than usual to keep in
  // memory, because the records after the snapshot's cut have to be applied to it. As many as there
  // is data, as the transfer takes longer with more data.
  size_t wanted_record_bytes() const;

  // For INFO.
  struct Progress {
    uint64_t total_bytes = 0;
    uint64_t done_bytes = 0;
    int64_t last_io_us = 0;
  };
  // Of what is being received; zeros: nothing.
  Progress received() const;
  // In Redis' words: wait_bgsave while the snapshot is taken, then send_bulk. Empty: none is due.
  std::string_view sending_state(storage::NodeId follower) const;
  // A witness has asked for a snapshot that is not there yet.
  bool witness_waits() const;
  // To whom something is being sent, or will be.
  std::set<storage::NodeId> receivers() const;

 private:
  struct Order {
    bool keyspace_only = false;
    storage::Lsn at_least{0};
    std::unique_ptr<SnapshotSender> sender;             // null: waits for a snapshot
    std::shared_ptr<const PublishedSnapshot> pin = {};  // of what `sender` sends
    int64_t begin_us = 0;                               // not before: the last one has failed
    int failures = 0;
  };

  const PublishedSnapshot* snapshot_for(storage::NodeId follower, const Order& order) const;
  void start_sending(storage::NodeId follower, Order& order);
  void release_needless_log();
  void finished(storage::NodeId follower, const absl::Status& status);
  void receive_failed(const absl::Status& status);
  bool received_replaces_keyspace() const;
  // The receiver has a snapshot that this node has asked for: as a witness, or to replace a
  // keyspace that differs.
  bool fetches() const { return !options_.role().takes_snapshots && receiver_->keyspace_only(); }
  bool repairs() const { return options_.role().takes_snapshots && receiver_->keyspace_only(); }
  // The lowest cut to ask for; 0: none.
  storage::Lsn wanted() const;
  bool is_fetch(storage::NodeId follower, const Order& order) const {
    return order.keyspace_only && cluster_.is_witness(follower);
  }
  void make_room_and_load();
  void drop_keyspace();
  void installed(std::unique_ptr<storage::Keyspace>&& keyspace, const storage::SnapshotInfo& info,
                 const std::string& path, uint64_t bytes);

  const ClusterView& cluster_;
  const MemberLinks& member_links_;
  Host& host_;
  const Options& options_;
  const TurnClock& clock_;
  RecordLog& log_;
  KeyAccess& keys_;
  Persistence& persistence_;
  Statistics& statistics_;
  const Events events_;
  std::map<storage::NodeId, Order> orders_;
  // Followers that have resumed from the log, or needed a snapshot, since their link came up.
  std::set<storage::NodeId> counted_;
  // The log that a follower needs after its snapshot, until it has nearly caught up. Without it,
  // the leader's next snapshot would cost the follower another one.
  struct NeededLog {
    LogPin pin;
    int64_t until_us = 0;  // given up then, unless the follower has got further; monotonic
  };
  std::map<storage::NodeId, NeededLog> needed_log_;
  std::unique_ptr<SnapshotReceiver> receiver_;
  bool over_ = false;     // the receiver has ended: the next tick destroys it
  bool dropped_ = false;  // if so, receiver_ stays, and begins no other transfer
  int64_t heard_us_ = 0;
  storage::Lsn wanted_{0};  // 0: our keyspace is right
  int64_t asked_us_ = 0;
};

}  // namespace kvorum::server
