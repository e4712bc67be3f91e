#include "server/engine/options/options.h"

#include <array>
#include <utility>
#include <vector>

#include "server/engine/options/option_row.h"
#include "storage/values/stream_rows.h"

namespace kvorum::server {

namespace {

using namespace option_limits;
using Row = OptionRow;

std::vector<Row> node_rows() {
  using enum OptionType;
  return {
      {{"node", "id", "", kInteger, false, false, 1, 65535, "",
        "Number of this node in its cluster; the data directory remembers it."},
       &Options::id},
      {{"node", "bind", "", kStringList, false, false, 0, 0, "",
        "Addresses to listen on; one that begins with - may be missing, * and ::* mean all."},
       &Options::bind},
      {{"node", "port", "", kInteger, true, false, 0, 65535, "",
        "TCP port of clients and nodes; 0 listens on no TCP port. A member has to keep the port of "
        "its address open, as port or tls-port."},
       &Options::port},
      {{"node", "unix-socket", "unixsocket", kString, false, false, 0, 0, "",
        "Path of a Unix socket to listen on; empty: none."},
       &Options::unix_socket},
      {{"node", "unix-socket-permissions", "unixsocketperm", kOctal, false, false, 0, 0777, "",
        "Octal permissions of the Unix socket; 0 leaves them to the umask."},
       &Options::unix_socket_permissions},
      {{"node", "unix-socket-group", "unixsocketgroup", kString, false, false, 0, 0, "",
        "Group that owns the Unix socket; empty: that of the process."},
       &Options::unix_socket_group},
      {{"node", "data-dir", "dir", kString, false, false, 0, 0, "",
        "Directory of the write-ahead log and the snapshots; created where it is missing."},
       &Options::data_dir},
      {{"node", "databases", "", kInteger, false, false, 1, 16, "",
        "Databases that clients can select."},
       &Options::databases},
      {{"node", "protected-mode", "", kBoolean, true, false, 0, 1, "",
        "Without a password, refuse clients that are not on a loopback address."},
       &Options::protected_mode},
      {{"node", "requirepass", "", kString, true, true, 0, 0, "",
        "Password that clients give with AUTH; empty: none is asked for."},
       &Options::requirepass},
      {{"node", "maxclients", "", kInteger, true, false, 1, 1'000'000, "",
        "Connections served at a time; more are refused with an error."},
       &Options::maxclients},
      {{"node", "maxmemory", "", kBytes, true, false, 0, kNoLimit, "",
        "Memory for data beyond which keys are evicted, or writes refused with -OOM; 0: no limit."},
       &Options::maxmemory},
      {{"node", "maxmemory-policy", "", kChoice, true, false, 0, 0,
        "volatile-lru|volatile-lfu|volatile-random|volatile-ttl|volatile-lrm|allkeys-lru|"
        "allkeys-lfu|allkeys-random|allkeys-lrm|noeviction",
        "Which keys the leader evicts at maxmemory."},
       &Options::maxmemory_policy},
      {{"node", "maxmemory-samples", "", kInteger, true, false, 1, 64, "",
        "Keys compared for each one that is evicted: more choose better, and take longer."},
       &Options::maxmemory_samples},
      {{"node", "lfu-log-factor", "", kInteger, true, false, 0, INT32_MAX, "",
        "The higher, the more uses it takes to raise a key's frequency; 0: every use does."},
       &Options::lfu_log_factor},
      {{"node", "lfu-decay-time", "", kInteger, true, false, 0, INT32_MAX, "",
        "Minutes in which a key's frequency falls by one; 0: it never falls."},
       &Options::lfu_decay_minutes},
  };
}

// The rest of [node].
std::vector<Row> connection_rows() {
  using enum OptionType;
  return {
      {{"node", "timeout", "", kSeconds, true, false, 0, kNoLimit, "",
        "Seconds after which an idle client is disconnected; 0: never."},
       &Options::timeout_s},
      {{"node", "tcp-keepalive", "", kSeconds, true, false, 0, 1'000'000, "",
        "Seconds between TCP keepalive probes; 0: none."},
       &Options::tcp_keepalive_s},
      {{"node", "tcp-backlog", "", kInteger, false, false, 1, 65535, "",
        "Connections the system queues before they are accepted."},
       &Options::tcp_backlog},
      {{"node", "bind-source-addr", "", kString, true, false, 0, 0, "",
        "IP address from which this node opens connections; if it is empty or cannot be bound, the "
        "system chooses."},
       &Options::bind_source_addr},
      {{"node", "availability-zone", "", kString, true, false, 0, 0, "",
        "Shown by INFO and HELLO, for clients that prefer a node in their own zone."},
       &Options::availability_zone},
      {{"node", "io-threads", "", kInteger, true, false, 0, 256, "",
        "Threads that serve clients, counting the one that runs commands; 0 follows the cores."},
       &Options::io_threads},
      {{"node", "redis-version", "", kThreeNumbers, false, false, 0, 0, "",
        "Version of Redis that INFO, HELLO and scripts announce; it changes no command."},
       &Options::redis_version},
  };
}

std::vector<Row> users_rows() {
  using enum OptionType;
  return {
      {{"users", "aclfile", "", kString, false, false, 0, 0, "",
        "File of users. Edits take effect at the next start or with ACL LOAD; ACL SAVE writes it."},
       &Options::aclfile},
      {{"users", "acl-pubsub-default", "", kChoice, true, false, 0, 0, "allchannels|resetchannels",
        "Whether a new user may use all channels, or none."},
       &Options::acl_pubsub_default},
      {{"users", "acllog-max-len", "", kInteger, true, false, 0, kNoLimit, "",
        "Entries of ACL LOG."},
       &Options::acllog_max_len},
      {{"users", "trust-stale-users", "", kBoolean, true, false, 0, 1, "",
        "Go on serving by the last known users while this node cannot reach a leader, though a "
        "right "
        "may have been withdrawn."},
       &Options::trust_stale_users},
      {{"users", "sentinel-without-password", "", kBoolean, false, false, 0, 1, "",
        "Clients that have not logged in may send PING and the queries of SENTINEL, and subscribe "
        "to its events by name."},
       &Options::sentinel_without_password},
      {{"users", "rescue-access", "", kBoolean, false, false, 0, 1, "",
        "For an operator who is locked out: clients of the Unix socket have every right, without a "
        "password."},
       &Options::rescue_access},
  };
}

std::vector<Row> metrics_rows() {
  using enum OptionType;
  return {
      {{"metrics", "metrics-port", "", kInteger, false, false, 0, 65535, "",
        "HTTP port of the metrics, the health checks and the status page; 0: none.", "port"},
       &Options::metrics_port},
      {{"metrics", "metrics-bind", "", kStringList, false, false, 0, 0, "",
        "Addresses on which that port listens, written as for bind.", "bind"},
       &Options::metrics_bind},
  };
}

std::vector<Row> import_rows() {
  using enum OptionType;
  return {
      {{"import", "import-dir", "", kString, false, false, 0, 0, "",
        "Where a first start looks for Redis's files; empty: in data-dir or, if that is not given "
        "either, in the working directory."},
       &Options::import_dir},
      {{"import", "dbfilename", "", kString, false, false, 0, 0, "",
        "Name of Redis's snapshot there, and of the dump that SAVE writes into data-dir."},
       &Options::dbfilename},
      {{"import", "appendonly", "", kChoice, false, false, 0, 0, "yes|no",
        "Whether Redis's append-only files count, or its snapshot. It never turns the log off, and "
        "CONFIG GET always answers yes."},
       &Options::appendonly},
      {{"import", "appenddirname", "", kString, false, false, 0, 0, "",
        "Name of the directory of Redis's append-only files."},
       &Options::appenddirname},
      {{"import", "appendfilename", "", kString, false, false, 0, 0, "",
        "What the names of these files begin with."},
       &Options::appendfilename},
      {{"import", "aof-load-truncated", "", kBoolean, false, false, 0, 1, "",
        "Import an append-only file whose last command is cut short, without that command."},
       &Options::aof_load_truncated},
  };
}

// The beginning of [cluster]: how a node finds the others.
std::vector<Row> peer_rows() {
  using enum OptionType;
  return {
      {{"cluster", "cluster-id", "", kString, true, false, 0, 0, "",
        "Name of the cluster; nodes with another one are refused. Needed with more than one peer. "
        "Only a standalone node can change it while running.",
        "id"},
       &Options::cluster_id},
      {{"cluster", "cluster-secret", "", kString, true, true, 0, 0, "",
        "What nodes prove to each other before anything else; the same on every node.", "secret"},
       &Options::cluster_secret},
      {{"cluster", "cluster-previous-secret", "", kString, true, true, 0, 0, "",
        "Also valid while the nodes change to a new cluster-secret; empty: none.",
        "previous-secret"},
       &Options::cluster_previous_secret},
      {{"cluster", "peers", "", kStringList, true, false, 0, 0, "",
        "All nodes of the cluster, this one included, as id=host:port; empty: this node alone. "
        "Only a standalone node can change it while running."},
       &Options::peers},
      {{"cluster", "replica-announced", "", kBoolean, true, false, 0, 1, "",
        "Whether SENTINEL REPLICAS lists this node."},
       &Options::replica_announced},
  };
}

std::vector<Row> cluster_rows() {
  using enum OptionType;
  return {
      {{"cluster", "write-quorum", "", kQuorum, true, false, 0, 0, "",
        "Nodes that must have a write on disk before it is answered, the leader counted."},
       &Options::write_quorum},
      {{"cluster", "min-replicas-to-write", "min-slaves-to-write", kInteger, true, false, 0,
        kNoLimit, "",
        "The leader refuses writes while it reaches fewer other voters; unlike write-quorum, it "
        "does not wait for them."},
       &Options::min_replicas_to_write},
      {{"cluster", "write-timeout-ms", "", kInteger, true, false, 1, 3'600'000, "",
        "Milliseconds to wait for the write quorum before a write is answered -TIMEOUT."},
       &Options::write_timeout_ms},
      {{"cluster", "heartbeat-ms", "", kInteger, true, false, 1, 60'000, "",
        "Milliseconds between a leader's heartbeats; less than a third of election-timeout-ms."},
       &Options::heartbeat_ms},
      {{"cluster", "election-timeout-ms", "", kInteger, true, false, 10, 600'000, "",
        "Milliseconds without a leader after which a follower may campaign; each waits between "
        "this and twice as long."},
       &Options::election_timeout_ms},
      {{"cluster", "max-clock-drift-ms", "", kInteger, true, false, 1, 3'600'000, "",
        "A clock that differs by more than this from the cluster's time of day raises an alarm."},
       &Options::max_clock_drift_ms},
      {{"cluster", "divergence", "", kChoice, true, false, 0, 0, "save|merge",
        "What becomes of records that a deposed leader has to drop: save them in a file, or, with "
        "a "
        "write-quorum below a majority, offer them to the new leader too, which merges those that "
        "are newer than what it has."},
       &Options::divergence},
      {{"cluster", "replica-priority", "slave-priority", kInteger, true, false, 0, INT32_MAX, "",
        "Of the voters that are up to date, the one with the lowest number leads; 0: only if no "
        "other can."},
       &Options::replica_priority},
      {{"cluster", "follower-writes", "", kChoice, true, false, 0, 0, "forward|readonly|redirect",
        "What a follower does with a write: forward it to the leader, refuse it with -READONLY, or "
        "name the leader with -REDIRECT to clients that know it."},
       &Options::follower_writes},
      {{"cluster", "read-consistency", "", kChoice, true, false, 0, 0,
        "linearizable|session|prefix",
        "What the reads of a connection promise that has not said CLIENT CONSISTENCY."},
       &Options::read_consistency},
      {{"cluster", "lease-based-reads", "", kBoolean, true, false, 0, 1, "",
        "As leader, answer reads while the lease lasts; no: after a round of heartbeats for all "
        "that "
        "wait, as is needed on machines that may be suspended."},
       &Options::lease_based_reads},
      {{"cluster", "backlog-size", "repl-backlog-size", kBytes, true, false, kMiB, kNoLimit, "",
        "Bytes of the newest records kept in memory for followers; older ones are read from disk."},
       &Options::backlog_size},
      {{"cluster", "emulate-redis-cluster", "cluster-enabled", kBoolean, true, false, 0, 1, "",
        "Appear to clients as a Redis Cluster with one shard that owns all slots."},
       &Options::emulate_redis_cluster},
      {{"cluster", "appear-as-master", "", kBoolean, true, false, 0, 1, "",
        "As a follower, say master in INFO replication, ROLE and HELLO, for clients that write "
        "only to a master."},
       &Options::appear_as_master},
      {{"cluster", "sentinel-name", "", kString, true, false, 0, 0, "",
        "Name under which SENTINEL knows the leader; empty: the cluster's id."},
       &Options::sentinel_name},
  };
}

std::vector<Row> wal_rows() {
  using enum OptionType;
  return {
      {{"wal", "fsync", "appendfsync", kChoice, true, false, 0, 0, "always|everysec|never",
        "When the log is synced: always answers a write when it is on disk, everysec may lose the "
        "last second, never leaves it to the system."},
       &Options::fsync},
      {{"wal", "segment-size", "", kBytes, false, false, 64 * kKiB, 4 * kGiB, "",
        "Bytes after which a new log segment is begun; fewer on a small disk."},
       &Options::segment_size},
      {{"wal", "sector-size", "", kBytes, false, false, 0, 64 * kKiB, "",
        "Bytes that a power cut may destroy at once: a power of two from 512 on. Each sync of the "
        "log ends with such a sector. 0: what the device says, and at least 4kb."},
       &Options::sector_size},
      {{"wal", "keep-for", "", kSeconds, true, false, 0, kNoLimit, "",
        "Seconds of log to keep, with the snapshot before it, beyond what a restart needs."},
       &Options::keep_for_s},
      {{"wal", "keep-bytes", "", kBytes, true, false, 0, kNoLimit, "",
        "Bytes of log to keep, with the snapshot before it, beyond what a restart needs."},
       &Options::keep_bytes},
      {{"wal", "max-uncommitted-bytes", "", kBytes, true, false, kMiB, kNoLimit, "",
        "Bytes of records not yet committed beyond which writes wait."},
       &Options::max_uncommitted_bytes},
  };
}

std::vector<Row> snapshot_rows() {
  using enum OptionType;
  return {
      {{"snapshot", "snapshot-wal-size", "", kBytes, true, false, 0, kNoLimit, "",
        "A snapshot is taken when the log since the last one is longer than this and than that "
        "snapshot, or has half of its room on the disk, or up to a quarter sooner, so that not all "
        "nodes take theirs at once; 0: only for its room."},
       &Options::snapshot_wal_size},
      {{"snapshot", "snapshot-interval", "", kSeconds, true, false, 0, kNoLimit, "",
        "A snapshot is taken when the last one is older than this; 0: never for its age."},
       &Options::snapshot_interval_s},
      {{"snapshot", "snapshot-changes", "", kInteger, true, false, 0, kNoLimit, "",
        "Records since the last snapshot below which none is taken for its age."},
       &Options::snapshot_changes},
      {{"snapshot", "snapshot-further-rules", "", kRules, true, false, 0, kNoLimit, "",
        "More pairs like snapshot-interval and snapshot-changes; any of them starts a snapshot."},
       &Options::snapshot_further_rules},
      {{"snapshot", "write-dump", "", kBoolean, true, false, 0, 1, "",
        "SAVE and BGSAVE also write dbfilename in Redis's format, and the rules above renew that "
        "file."},
       &Options::write_dump},
  };
}

std::vector<Row> limits_rows() {
  using enum OptionType;
  return {
      {{"limits", "max-bulk-bytes", "proto-max-bulk-len", kBytes, true, false, kMiB, 2 * kGiB - 1,
        "", "Longest string a client may send or build."},
       &Options::max_bulk_bytes},
      {{"limits", "max-query-bytes", "client-query-buffer-limit", kBytes, true, false, kMiB,
        kNoLimit, "", "Most bytes of unexecuted commands held for one client."},
       &Options::max_query_bytes},
      {{"limits", "max-output-bytes", "", kBytes, true, false, 0, kNoLimit, "",
        "Most bytes of unsent replies held for one client before it is disconnected; 0: no limit."},
       &Options::max_output_bytes},
      {{"limits", "max-pubsub-output-bytes", "", kBytes, true, false, 0, kNoLimit, "",
        "The same for a client that subscribes or monitors."},
       &Options::max_pubsub_output_bytes},
      {{"limits", "request-id-ttl", "", kSeconds, true, false, 1, 365 * 86400, "",
        "Seconds for which a request id (ONCE) is kept with its reply."},
       &Options::request_id_ttl_s},
      {{"limits", "request-id-memory", "", kBytes, true, false, kMiB, kNoLimit, "",
        "Most memory for request ids and their replies; beyond it, new ids are refused."},
       &Options::request_id_memory},
      {{"limits", "maxmemory-clients", "", kBytesOrPercent, true, false, 0, kNoLimit, "",
        "Buffers of all clients together beyond which the largest are disconnected; 0: no limit."},
       &Options::maxmemory_clients},
      {{"limits", "max-record-bytes", "", kBytes, true, false, kMiB, 2047 * kMiB, "",
        "Most bytes that one command or transaction may log; one that needs more is taken back and "
        "refused."},
       &Options::max_record_bytes},
      {{"limits", "max-reply-bytes", "", kBytes, true, false, kMiB, kNoLimit, "",
        "Bytes after which a reply that can repeat values (MGET, SRANDMEMBER, EXEC and others) "
        "becomes an error."},
       &Options::max_reply_bytes},
      {{"limits", "tracking-table-max-keys", "", kInteger, true, false, 0, kNoLimit, "",
        "Keys that this node remembers for client-side caching; beyond that some are invalidated. "
        "0: no limit."},
       &Options::tracking_table_max_keys},
  };
}

std::vector<Row> log_rows() {
  using enum OptionType;
  return {
      {{"log", "log-level", "loglevel", kChoice, true, false, 0, 0,
        "debug|info|warning|error|verbose|notice|nothing",
        "Least severe messages that are logged."},
       &Options::log_level},
      {{"log", "log-file", "logfile", kString, false, false, 0, 0, "",
        "File the log goes to; empty: standard output."},
       &Options::log_file},
      {{"log", "log-rotate-size", "", kBytes, false, false, 0, kNoLimit, "",
        "Bytes after which the log file is rotated; 0: never."},
       &Options::log_rotate_size},
      {{"log", "log-rotate-files", "", kInteger, false, false, 1, 1000, "",
        "Rotated log files to keep."},
       &Options::log_rotate_files},
      {{"log", "syslog-enabled", "", kBoolean, true, false, 0, 1, "",
        "Send the log to syslog too; if that blocks, the log file waits as well."},
       &Options::syslog_enabled},
      {{"log", "syslog-ident", "", kString, true, false, 0, 0, "",
        "Name of the program in syslog."},
       &Options::syslog_ident},
      {{"log", "syslog-facility", "", kChoice, true, false, 0, 0,
        "user|local0|local1|local2|local3|local4|local5|local6|local7", "Facility in syslog."},
       &Options::syslog_facility},
  };
}

std::vector<Row> script_rows() {
  using enum OptionType;
  return {
      {{"scripts", "busy-reply-threshold", "lua-time-limit", kInteger, true, false, 0, kNoLimit, "",
        "Milliseconds of a script after which other clients get -BUSY and can kill it; 0: never."},
       &Options::busy_reply_threshold_ms},
      {{"scripts", "script-time-limit-ms", "", kInteger, true, false, 0, kNoLimit, "",
        "Milliseconds after which a script is ended and its changes are taken back; 0: no limit."},
       &Options::script_time_limit_ms},
      {{"scripts", "script-memory-limit", "", kBytes, true, false, kMiB, kNoLimit, "",
        "Most memory of the Lua interpreter for scripts, and of that for functions."},
       &Options::script_memory_limit},
      {{"scripts", "script-cache-size", "", kBytes, true, false, 0, kNoLimit, "",
        "Bytes of scripts that a node keeps compiled; the least recently used ones go first."},
       &Options::script_cache_size},
  };
}

// Clients and tests look at Redis's names for how a value is held. But for HyperLogLogs, which are
// strings in Redis's format, they change nothing else here.
std::vector<Row> encoding_rows() {
  using enum OptionType;
  return {
      {{"encoding", "hash-max-listpack-entries", "hash-max-ziplist-entries", kInteger, true, false,
        0, kNoLimit, "", "Fields up to which OBJECT ENCODING calls a hash a listpack."},
       &Options::hash_max_listpack_entries},
      {{"encoding", "hash-max-listpack-value", "hash-max-ziplist-value", kInteger, true, false, 0,
        kNoLimit, "", "Bytes of a field or value up to which it does."},
       &Options::hash_max_listpack_value},
      {{"encoding", "list-max-listpack-size", "list-max-ziplist-size", kInteger, true, false,
        INT32_MIN, kNoLimit, "",
        "Elements up to which OBJECT ENCODING calls a list a listpack; -1 to -5: 4 to 64 KiB."},
       &Options::list_max_listpack_size},
      {{"encoding", "list-compress-depth", "", kInteger, true, false, 0, kNoLimit, "",
        "Accepted for tools that set it; without effect, as lists are not compressed."},
       &Options::list_compress_depth},
      {{"encoding", "set-max-intset-entries", "", kInteger, true, false, 0, kNoLimit, "",
        "Members up to which OBJECT ENCODING calls a set of integers an intset."},
       &Options::set_max_intset_entries},
      {{"encoding", "set-max-listpack-entries", "", kInteger, true, false, 0, kNoLimit, "",
        "Members up to which it calls another set a listpack."},
       &Options::set_max_listpack_entries},
      {{"encoding", "set-max-listpack-value", "", kInteger, true, false, 0, kNoLimit, "",
        "Bytes of a member up to which it does."},
       &Options::set_max_listpack_value},
      {{"encoding", "zset-max-listpack-entries", "zset-max-ziplist-entries", kInteger, true, false,
        0, kNoLimit, "", "Members up to which OBJECT ENCODING calls a sorted set a listpack."},
       &Options::zset_max_listpack_entries},
      {{"encoding", "zset-max-listpack-value", "zset-max-ziplist-value", kInteger, true, false, 0,
        kNoLimit, "", "Bytes of a member up to which it does."},
       &Options::zset_max_listpack_value},
      {{"encoding", "stream-node-max-entries", "", kInteger, true, false, 0, kNoLimit, "",
        "Entries of a stream that trimming with ~ removes together; 0: no limit."},
       &Options::stream_node_max_entries},
      {{"encoding", "stream-node-max-bytes", "", kBytes, true, false, 0, kNoLimit, "",
        "Bytes, as Redis counts them, of such a run of entries; 0: no limit."},
       &Options::stream_node_max_bytes},
      {{"encoding", "stream-idmp-duration", "", kInteger, true, false, 1,
        storage::kMaxIdempotenceSeconds, "",
        "Seconds for which a stream recognises a repeated XADD IDMP."},
       &Options::stream_idmp_duration_s},
      {{"encoding", "stream-idmp-maxsize", "", kInteger, true, false, 1,
        storage::kMaxIdempotenceTokens, "", "Idempotent IDs that a stream keeps of each producer."},
       &Options::stream_idmp_maxsize},
      {{"encoding", "hll-sparse-max-bytes", "", kBytes, true, false, 0, kNoLimit, "",
        "Bytes up to which a HyperLogLog is kept in its short form, which is slower to change."},
       &Options::hll_sparse_max_bytes},
  };
}

std::vector<Row> observe_rows() {
  using enum OptionType;
  return {
      {{"observe", "notify-keyspace-events", "", kEvents, true, false, 0, 0, "",
        "Keyspace events to publish, in Redis' letters; empty: none."},
       &Options::notify_keyspace_events},
      {{"observe", "slowlog-log-slower-than", "commandlog-execution-slower-than", kInteger, true,
        false, -1, kNoLimit, "",
        "Microseconds from which a command enters the slow log; -1: none does."},
       &Options::slowlog_log_slower_than_us},
      {{"observe", "slowlog-max-len", "commandlog-slow-execution-max-len", kInteger, true, false, 0,
        1'000'000, "", "Entries of the slow log."},
       &Options::slowlog_max_len},
      {{"observe", "commandlog-request-larger-than", "", kInteger, true, false, -1, kNoLimit, "",
        "Bytes from which a command enters COMMANDLOG's log of large requests; -1: none does."},
       &Options::commandlog_request_larger_than},
      {{"observe", "commandlog-large-request-max-len", "", kInteger, true, false, 0, 1'000'000, "",
        "Entries of that log."},
       &Options::commandlog_large_request_max_len},
      {{"observe", "commandlog-reply-larger-than", "", kInteger, true, false, -1, kNoLimit, "",
        "Bytes of a reply from which its command enters the log of large replies; -1: none does."},
       &Options::commandlog_reply_larger_than},
      {{"observe", "commandlog-large-reply-max-len", "", kInteger, true, false, 0, 1'000'000, "",
        "Entries of that log."},
       &Options::commandlog_large_reply_max_len},
      {{"observe", "latency-monitor-threshold", "", kInteger, true, false, 0, kNoLimit, "",
        "Milliseconds from which LATENCY remembers an event; 0: none."},
       &Options::latency_monitor_threshold_ms},
      {{"observe", "enable-debug-command", "", kChoice, false, false, 0, 0, "no|yes|local",
        "Who may run DEBUG: nobody, everybody, or clients on this machine."},
       &Options::enable_debug_command},
  };
}

}  // namespace

const std::vector<OptionRow>& option_rows() {
  static const auto* const kRows = [] {
    auto* all = new std::vector<Row>();
    std::array sections = {node_rows(),     connection_rows(), process_rows(),   users_rows(),
                           tls_rows(),      metrics_rows(),    import_rows(),    peer_rows(),
                           cluster_rows(),  region_rows(),     migration_rows(), wal_rows(),
                           snapshot_rows(), limits_rows(),     script_rows(),    log_rows(),
                           encoding_rows(), observe_rows()};
    for (std::vector<Row>& section : sections) {
      for (Row& row : section) all->push_back(std::move(row));
    }
    return all;
  }();
  return *kRows;
}

}  // namespace kvorum::server
