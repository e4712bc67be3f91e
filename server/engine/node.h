// One server: it owns sessions, keyspace, log and cluster, and calls them in the right order. It
// has no sockets, threads or clocks: the host has those. Not thread-safe, belongs to one loop.
// Errors as clients see them are in the handlers; docs/internals/architecture.md is the map.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "resp/parser.h"
#include "server/engine/command/command.h"
#include "server/engine/command/command_lookup.h"
#include "server/engine/dispatch/dispatch.h"
#include "server/engine/host/heap_room.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/interfaces/features.h"
#include "server/engine/interfaces/shard_interface.h"
#include "server/engine/keys/key_access.h"
#include "server/engine/log/record_log.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/options/options.h"
#include "server/engine/replies/publications.h"
#include "server/engine/session/client_pause.h"
#include "server/engine/session/session.h"
#include "server/engine/stats/latency.h"
#include "server/engine/stats/statistics.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::storage {
class DocumentIndexes;
}

namespace kvorum::server {

class Access;
class ActiveExpiry;
class ClientEviction;
class Defragmenter;
class Eviction;
class ExpiryPiles;
class IndexUpkeep;
class KeyWaiters;
class Monitors;
class Persistence;
class PubSub;
class Reclaimer;
class ReplyGates;
class ScriptInterface;
class SharedOptions;
class ShutDown;
class SlowLog;
class SpareTime;
class Tracking;
class Transactions;
class WaitingSessions;
struct TaskContext;
struct WriteNeed;

// Parts that are built on the engine, and given to it at the start (whole_node.h).
struct NodeParts {
  std::unique_ptr<ClusterInterface> (*make_cluster)(Node& node);
  CommandLookup::Find find_command;
  std::unique_ptr<ScriptInterface> (*make_scripts)(Node& node) = nullptr;  // if commands need it
  std::string (*describe_client)(const Node& node, const Session& session) = nullptr;
  std::unique_ptr<RegionInterface> (*make_regions)(Node& node) = nullptr;
  std::unique_ptr<ShardInterface> (*make_shards)(Node& node) = nullptr;
  std::unique_ptr<LoopParticipant> (*make_migration)(Node& node) = nullptr;
  std::unique_ptr<LoopParticipant> (*make_archiver)(Node& node) = nullptr;
};

class Node {
 public:
  // `options` and `host` outlive the node.
  Node(OptionTable& options, Host& host, NodeParts parts);
  ~Node();

  // Opens the data directory and begins to load it; commands answer -LOADING until it serves.
  absl::Status start();
  bool loaded() const { return cluster_handle_.status.started; }

  // --- Sessions.
  // `session.connection.loopback` and the addresses are for the host to set before the first
  // execute(). If it sets `unix_socket` or `certificate_user`, it calls connection_known() then.
  Session& connect();
  void connection_known(Session& session);
  void disconnect(Session& session);
  // See Dispatch.
  Execution execute(Session& session, resp::Arguments arguments) {
    return dispatch_.execute(session, arguments);
  }
  Execution protocol_error(Session& session, std::string_view message) {
    return dispatch_.protocol_error(session, message);
  }
  // For a node that was removed or is cut off: closes each client connection that is open now as
  // soon as its commands are answered, so that client libraries connect to another node.
  void dismiss_clients() { dismissed_before_ = next_session_id_; }
  bool is_dismissed(const Session& session) const { return session.id < dismissed_before_; }

  // --- Time.
  // Reads the clocks: once when a batch of input has arrived, before it is executed.
  void refresh_clock();
  // Once per turn of the loop, after all input: sends everything queued to the followers and writes
  // it to the log (group commit).
  void end_turn();
  // Call it after the last end_turn() of a turn.
  void next_turn();
  // At least every 100 ms. True: there is more to do as soon as the host has looked for input (many
  // keys expire, records are to be applied, a snapshot's next slice is due).
  bool tick();
  // True if work waits for the next tick (see Host::soon_us()).
  bool tick_wanted() const;

  // --- What has changed.
  // Call it when an option was changed.
  void options_changed();
  // Call it when the commit, a durable position or the lease has changed: sends the replies that
  // may leave now.
  void open_gates();
  // The log has lost its records after `kept`. `for_good`: no other node has them, and the replies
  // that wait for them become errors. Otherwise a later leader may have them and commit them:
  // replies of writes wait until that is known.
  void drop_gates_above(storage::Lsn kept, bool for_good);
  // The replies that wait for records become errors: see ReplyGates::fail_all.
  void fail_gates(bool for_good);
  // This node is no longer the leader: reads that wait for its leadership to be confirmed become
  // errors, and all watched keys count as changed.
  void leadership_lost();
  // Replaces the whole keyspace: a snapshot from the leader was installed.
  void replace_keyspace(std::unique_ptr<storage::Keyspace> keyspace);

  // --- The parts.
  const Sessions& sessions() const { return sessions_; }
  OptionTable& options() { return options_; }
  SharedOptions& shared_options() { return *shared_options_; }
  Host& host() { return host_; }
  TurnClock& clock() { return clock_; }
  const TurnClock& clock() const { return clock_; }
  Statistics& statistics() { return statistics_; }
  Transactions& transactions() { return *transactions_; }
  RecordLog& log() { return log_; }
  ReplyGates& gates() { return *gates_; }
  PubSub& pubsub() { return *pubsub_; }
  Publications& publications() { return publications_; }
  KeyAccess& keys() { return keys_; }
  storage::Keyspace& keyspace() { return keys_.keyspace(); }
  const storage::Keyspace& keyspace() const { return keys_.keyspace(); }
  storage::DocumentIndexes& document_indexes() { return *document_indexes_; }
  WaitingSessions& waits() { return *waits_; }
  const WaitingSessions& waits() const { return *waits_; }
  Monitors& monitors() { return *monitors_; }
  Tracking& tracking() { return *tracking_; }
  const Tracking& tracking() const { return *tracking_; }
  SlowLog& slow_log() { return *slow_log_; }
  LatencyMonitor& latency() { return latency_; }
  ClientPause& client_pause() { return client_pause_; }
  const CommandLookup& commands() const { return commands_; }
  TaskContext& tasks() { return *tasks_; }
  Dispatch& dispatch() { return dispatch_; }
  Access& access() { return *access_; }
  ScriptInterface& scripts() { return *scripts_; }
  ExpiryPiles& expiry_piles() { return *expiry_piles_; }
  Eviction& eviction() { return *eviction_; }
  IndexUpkeep& index_upkeep() { return *indexes_; }
  const Defragmenter& defragmenter() const { return *defragmenter_; }
  HeapRoom& heap_room() { return heap_room_; }
  ClientEviction& client_eviction() { return *client_eviction_; }
  Persistence& persistence() { return *persistence_; }
  ShutDown& shut_down() { return *shut_down_; }

  // --- The cluster, as the engine knows it.
  ClusterInterface& cluster_interface() { return *cluster_interface_; }
  const ClusterStatus& cluster_status() const { return cluster_handle_.status; }
  void set_cluster_status(const ClusterStatus& status) { cluster_handle_.status = status; }

  // --- The other regions. REQUIRES, for the first: NodeParts::make_regions was given.
  RegionInterface& regions() { return *regions_; }
  bool has_regions() const { return regions_ != nullptr; }
  RegionStatus& region_status() { return features_.regions.status; }
  const RegionStatus& region_status() const { return features_.regions.status; }
  const ClockDoubt& clock_doubt() const { return features_.regions.doubt; }

  // --- The other shards. REQUIRES, for the first: NodeParts::make_shards was given.
  ShardInterface& shards() { return *shards_; }
  ShardStatus& shard_status() { return features_.shards; }

  // --- Sources and replicas. REQUIRES, for the first: NodeParts::make_migration was given.
  LoopParticipant& migration() { return *migration_; }
  MigrationStatus& migration_status() { return features_.migration; }

  // REQUIRES: NodeParts::make_archiver was given.
  LoopParticipant& archiver() { return *archiver_; }

  // --- Facts.
  // What CLIENT CONSISTENCY has set, or the option.
  Consistency consistency_of(const Session& session) const {
    return session.settings.consistency.value_or(default_consistency_);
  }
  // True if this node is one of several and not their leader, also while it loads or the cluster
  // forms.
  bool follows() const { return loaded() ? !log_.leading() : lists_others(options_.values()); }
  NodeRole role() const { return options_.values().role(); }
  // For what reports the role.
  bool is_witness() const { return options_.values().witness; }
  // What INFO replication, ROLE and HELLO tell the clients of a data node.
  bool appears_as_replica() const { return follows() && !options_.values().appear_as_master; }
  bool appears_as_redis_cluster() const {
    return options_.values().emulate_redis_cluster || features_.shards.checks_slots;
  }
  // Its line of CLIENT LIST.
  std::string describe_client(const Session& session) const {
    return describe_client_ == nullptr ? std::string() : describe_client_(*this, session);
  }
  // What counts for `maxmemory`.
  size_t used_bytes() const;
  const std::string& run_id() const { return run_id_; }  // 40 hex, new at each boot
  const std::string& replication_id() const;             // 40 hex, of the data
  int64_t started_us() const { return started_us_; }     // monotonic

 private:
  std::unique_ptr<DiskWriter> make_disk_writer();
  std::unique_ptr<RecordApplier> make_applier();
  RecordLog::Events log_events();
  void apply_options();
  void check_waits();
  void on_tail_lost(storage::Position kept, const absl::Status& reason);
  void on_fatal(const absl::Status& reason);
  bool may_write(WriteNeed need);
  bool use_spare_time();
  void close_dismissed();
  void sample_rates();

  // A part that few files use is held by pointer, so that the others need not include its header.
  OptionTable& options_;
  Host& host_;
  TurnClock clock_;
  Statistics statistics_;
  HeapRoom heap_room_;
  Features features_;
  const std::unique_ptr<Transactions> transactions_;
  const std::unique_ptr<DiskWriter> disk_;
  const std::unique_ptr<RecordApplier> applier_;
  RecordLog log_;
  const std::unique_ptr<ReplyGates> gates_;
  const std::unique_ptr<PubSub> pubsub_;
  Publications publications_;
  const std::unique_ptr<KeyWaiters> key_waiters_;
  ClientPause client_pause_;
  const std::unique_ptr<WaitingSessions> waits_;
  const std::unique_ptr<Tracking> tracking_;
  KeyAccess keys_;
  const std::unique_ptr<storage::DocumentIndexes> document_indexes_;
  const std::unique_ptr<Monitors> monitors_;
  const std::unique_ptr<SlowLog> slow_log_;
  LatencyMonitor latency_;
  ClusterHandle cluster_handle_;
  const std::unique_ptr<TaskContext> tasks_;
  const std::unique_ptr<SpareTime> spare_time_;
  const std::unique_ptr<ActiveExpiry> active_expiry_;
  const std::unique_ptr<Reclaimer> reclaimer_;
  const std::unique_ptr<IndexUpkeep> indexes_;
  const std::unique_ptr<ExpiryPiles> expiry_piles_;
  const std::unique_ptr<Defragmenter> defragmenter_;
  CommandLookup commands_;
  Dispatch dispatch_;
  const std::unique_ptr<ClientEviction> client_eviction_;
  std::unique_ptr<Access> access_;
  std::unique_ptr<Eviction> eviction_;
  std::unique_ptr<Persistence> persistence_;
  std::unique_ptr<ShutDown> shut_down_;
  std::unique_ptr<ClusterInterface> cluster_interface_;
  std::unique_ptr<ScriptInterface> scripts_;
  std::unique_ptr<SharedOptions> shared_options_;
  std::unique_ptr<RegionInterface> regions_;
  std::unique_ptr<ShardInterface> shards_;
  std::unique_ptr<LoopParticipant> migration_, archiver_;
  std::vector<LoopParticipant*> participants_;  // those of the four that exist, and defragmenter_

  decltype(NodeParts::describe_client) describe_client_;

  Sessions sessions_;
  uint64_t next_session_id_ = 1;
  uint64_t dismissed_before_ = 0;  // clients with a smaller id are to be closed; 0: none
  Consistency default_consistency_;
  std::string run_id_;
  int64_t started_us_ = 0;
  int64_t last_sample_us_ = 0, last_probe_us_ = 0;
  bool work_waits_ = false;       // for spare time
  uint64_t seen_commands_ = 0;    // at the last tick
  storage::Lsn seen_applied_{0};  // the same
};

}  // namespace kvorum::server
