#include "server/engine/options/options.h"

#include <array>
#include <utility>
#include <vector>

#include "server/engine/options/option_row.h"
#include "storage/keyspace/databases.h"
#include "storage/types/stream/stream_rows.h"

namespace kvorum::server {

Options::Options() = default;
Options::Options(const Options& other) = default;
Options& Options::operator=(const Options& other) = default;
Options::~Options() = default;

namespace {

using namespace option_limits;
using Row = OptionRow;

std::vector<Row> node_rows() {
  using enum OptionType;
  return {
      {{"node", "id", "", kInteger, false, false, 1, 65535, "",
        "This node's number in the cluster; stored in the data directory."},
       &Options::id},
      {{"node", "bind", "", kStringList, true, false, 0, 0, "",
        "Addresses to listen on. A leading - makes one optional; * and ::* mean all."},
       &Options::bind},
      {{"node", "port", "", kInteger, true, false, 0, 65535, "",
        "TCP port for clients and peers; 0: none. A member must keep its address's port open, as "
        "port or tls-port."},
       &Options::port},
      {{"node", "unix-socket", "unixsocket", kString, false, false, 0, 0, "",
        "Path of the Unix socket; empty: none."},
       &Options::unix_socket},
      {{"node", "unix-socket-permissions", "unixsocketperm", kOctal, false, false, 0, 0777, "",
        "Permissions of the Unix socket; 0: follow the umask."},
       &Options::unix_socket_permissions},
      {{"node", "unix-socket-group", "unixsocketgroup", kString, false, false, 0, 0, "",
        "Group of the Unix socket; empty: the process's group."},
       &Options::unix_socket_group},
      {{"node", "data-dir", "dir", kString, false, false, 0, 0, "",
        "Directory for the write-ahead log and snapshots; created if missing."},
       &Options::data_dir},
      {{"node", "databases", "", kInteger, false, false, 1, storage::kMaxDatabases, "",
        "Number of databases that this node's clients can select. "
        "Regions have at most 16."},
       &Options::databases},
      {{"node", "protected-mode", "", kBoolean, true, false, 0, 1, "",
        "Accept only loopback clients while no password is set."},
       &Options::protected_mode},
      {{"node", "requirepass", "", kString, true, true, 0, 0, "",
        "Password of the default user, at all members; empty: none."},
       &Options::requirepass},
      {{"node", "requirepass-overlap", "", kInteger, true, false, 0, 86'400, "",
        "Seconds for which the old password stays valid after requirepass changes in option-dir or "
        "a member's file."},
       &Options::requirepass_overlap_s},
      {{"node", "maxclients", "", kInteger, true, false, 1, 1'000'000, "",
        "Maximum number of client connections."},
       &Options::maxclients},
      {{"node", "option-dir", "", kString, false, false, 0, 0, "",
        "Directory with one file for each option, such as a secret. New secrets need no restart."},
       &Options::option_dir},
      {{"node", "memory-limit", "", kBytes, false, false, 0, kNoLimit, "",
        "Memory of the container, from which maxmemory and the buffers get their defaults; 0: "
        "none."},
       &Options::memory_limit},
      {{"node", "maxmemory", "", kBytes, true, false, 0, kNoLimit, "",
        "Memory limit for data. Above it, keys are evicted or writes get -OOM; 0: no limit."},
       &Options::maxmemory},
      {{"node", "maxmemory-policy", "", kChoice, true, false, 0, 0,
        "volatile-lru|volatile-lfu|volatile-random|volatile-ttl|volatile-lrm|allkeys-lru|"
        "allkeys-lfu|allkeys-random|allkeys-lrm|noeviction",
        "Which keys the leader evicts at maxmemory."},
       &Options::maxmemory_policy},
      {{"node", "maxmemory-samples", "", kInteger, true, false, 1, 64, "",
        "Keys sampled per eviction; more is slower but more accurate."},
       &Options::maxmemory_samples},
      {{"node", "lfu-log-factor", "", kInteger, true, false, 0, INT32_MAX, "",
        "How slowly a key's LFU counter grows; 0: with every use."},
       &Options::lfu_log_factor},
      {{"node", "lfu-decay-time", "", kInteger, true, false, 0, INT32_MAX, "",
        "Minutes until a key's LFU counter drops by one; 0: never."},
       &Options::lfu_decay_minutes},
  };
}

// The rest of [node].
std::vector<Row> connection_rows() {
  using enum OptionType;
  return {
      {{"node", "timeout", "", kSeconds, true, false, 0, kNoLimit, "",
        "Idle time after which a client is disconnected; 0: never."},
       &Options::timeout_s},
      {{"node", "tcp-keepalive", "", kSeconds, true, false, 0, 1'000'000, "",
        "Interval of TCP keepalive probes; 0: none."},
       &Options::tcp_keepalive_s},
      {{"node", "tcp-backlog", "", kInteger, false, false, 1, 65535, "",
        "Length of the queue of connections waiting to be accepted."},
       &Options::tcp_backlog},
      {{"node", "bind-source-addr", "", kString, true, false, 0, 0, "",
        "Local IP address for outgoing connections; if empty or unusable, the system chooses."},
       &Options::bind_source_addr},
      {{"node", "availability-zone", "", kString, true, false, 0, 0, "",
        "Zone name that INFO and HELLO report to clients."},
       &Options::availability_zone},
      {{"node", "io-threads", "", kInteger, true, false, 0, 256, "",
        "Threads that serve clients, including the main thread; 0: chosen by the number of "
        "cores."},
       &Options::io_threads},
      {{"node", "redis-version", "", kThreeNumbers, false, false, 0, 0, "",
        "Redis version reported by INFO, HELLO and scripts; it changes no command."},
       &Options::redis_version},
  };
}

std::vector<Row> users_rows() {
  using enum OptionType;
  return {
      {{"users", "aclfile", "", kString, false, false, 0, 0, "",
        "File of users, read at startup and by ACL LOAD, and written by ACL SAVE."},
       &Options::aclfile},
      {{"users", "acl-pubsub-default", "", kChoice, true, false, 0, 0, "allchannels|resetchannels",
        "Default channel permissions of a new user."},
       &Options::acl_pubsub_default},
      {{"users", "acllog-max-len", "", kInteger, true, false, 0, kNoLimit, "",
        "Maximum entries in ACL LOG."},
       &Options::acllog_max_len},
      {{"users", "trust-stale-users", "", kBoolean, true, false, 0, 1, "",
        "Keep serving with the last known users while no leader is reachable, even if rights were "
        "revoked since."},
       &Options::trust_stale_users},
      {{"users", "sentinel-without-password", "", kBoolean, false, false, 0, 1, "",
        "Allow PING, SENTINEL queries and subscriptions to Sentinel events without logging in."},
       &Options::sentinel_without_password},
      {{"users", "rescue-access", "", kBoolean, false, false, 0, 1, "",
        "Give Unix socket clients every right without a password, to recover from a lockout."},
       &Options::rescue_access},
  };
}

std::vector<Row> metrics_rows() {
  using enum OptionType;
  return {
      {{"metrics", "metrics-port", "", kInteger, false, false, 0, 65535, "",
        "HTTP port for metrics, health checks and the status page; 0: none.", "port"},
       &Options::metrics_port},
      {{"metrics", "metrics-bind", "", kStringList, false, false, 0, 0, "",
        "Addresses for metrics-port, in the syntax of bind.", "bind"},
       &Options::metrics_bind},
  };
}

std::vector<Row> import_rows() {
  using enum OptionType;
  return {
      {{"import", "import-dir", "", kString, false, false, 0, 0, "",
        "Where the first start looks for Redis's files; empty: data-dir if given, else the working "
        "directory."},
       &Options::import_dir},
      {{"import", "dbfilename", "", kString, false, false, 0, 0, "",
        "Name of the RDB file to import, and of the one that SAVE writes into data-dir."},
       &Options::dbfilename},
      {{"import", "appendonly", "", kChoice, false, false, 0, 0, "yes|no",
        "Import Redis's append-only files instead of its RDB file. kvorum always logs writes, so "
        "CONFIG GET answers yes."},
       &Options::appendonly},
      {{"import", "appenddirname", "", kString, false, false, 0, 0, "",
        "Directory name of Redis's append-only files."},
       &Options::appenddirname},
      {{"import", "appendfilename", "", kString, false, false, 0, 0, "",
        "Name prefix of Redis's append-only files."},
       &Options::appendfilename},
      {{"import", "aof-load-truncated", "", kBoolean, false, false, 0, 1, "",
        "Import a truncated append-only file, without its incomplete last command."},
       &Options::aof_load_truncated},
  };
}

// The beginning of [cluster]: how a node finds the others.
std::vector<Row> peer_rows() {
  using enum OptionType;
  return {
      {{"cluster", "cluster-id", "", kString, true, false, 0, 0, "",
        "Name of the cluster, the same on every node; required with several peers. Only a "
        "standalone node can change it while running.",
        "id"},
       &Options::cluster_id},
      {{"cluster", "cluster-secret", "", kString, true, true, 0, 0, "",
        "Shared secret with which nodes authenticate each other.", "secret"},
       &Options::cluster_secret},
      {{"cluster", "cluster-previous-secret", "", kString, true, true, 0, 0, "",
        "Old cluster-secret, still accepted while you change it; empty: none.", "previous-secret"},
       &Options::cluster_previous_secret},
      {{"cluster", "peers", "", kStringList, true, false, 0, 0, "",
        "All nodes, including this one, as id=host:port; empty: standalone. A change affects only "
        "this node; MEMBER or members-follow-peers changes the members."},
       &Options::peers},
      {{"cluster", "members-follow-peers", "", kBoolean, false, false, 0, 1, "",
        "Whether the leader adds, removes and moves members until they equal the peers that a "
        "majority has."},
       &Options::members_follow_peers},
      {{"cluster", "witness", "", kBoolean, false, false, 0, 1, "",
        "Make this node a witness: it votes and keeps all data on disk, but none in memory, and "
        "forwards its clients' commands."},
       &Options::witness},
      {{"cluster", "replica-announced", "", kBoolean, true, false, 0, 1, "",
        "Whether SENTINEL REPLICAS lists this node."},
       &Options::replica_announced},
  };
}

std::vector<Row> cluster_rows() {
  using enum OptionType;
  return {
      {{"cluster", "write-quorum", "", kQuorum, true, false, 0, 0, "",
        "Nodes, including the leader, that must have a write on disk before it is answered."},
       &Options::write_quorum},
      {{"cluster", "min-replicas-to-write", "min-slaves-to-write", kInteger, true, false, 0,
        kNoLimit, "",
        "Refuse writes while the leader reaches fewer other voters than this. If the cluster has "
        "too "
        "few, Redis replicas count too. Unlike write-quorum, it does not wait for them."},
       &Options::min_replicas_to_write},
      {{"cluster", "write-timeout-ms", "", kInteger, true, false, 1, 3'600'000, "",
        "How long a write waits for its quorum before it gets -TIMEOUT."},
       &Options::write_timeout_ms},
      {{"cluster", "heartbeat-ms", "", kInteger, true, false, 1, 60'000, "",
        "Interval of the leader's heartbeats; must be under a third of election-timeout-ms."},
       &Options::heartbeat_ms},
      {{"cluster", "election-timeout-ms", "", kInteger, true, false, 10, 600'000, "",
        "Time without a leader before a follower starts an election; randomised up to twice this."},
       &Options::election_timeout_ms},
      {{"cluster", "max-clock-drift-ms", "", kInteger, true, false, 1, 3'600'000, "",
        "Clock offset from the cluster time that raises an alarm."},
       &Options::max_clock_drift_ms},
      {{"cluster", "divergence", "", kChoice, true, false, 0, 0, "save|merge",
        "What a former leader does with writes that the new leader lacks: save them to a file, or "
        "also merge them. Merging needs a write-quorum below a majority."},
       &Options::divergence},
      {{"cluster", "replica-priority", "slave-priority", kInteger, true, false, 0, INT32_MAX, "",
        "Preference for leadership: the up-to-date voter with the lowest number leads; 0: only if "
        "no other can."},
       &Options::replica_priority},
      {{"cluster", "follower-writes", "", kChoice, true, false, 0, 0, "forward|readonly|redirect",
        "What a follower does with a write: forward it, answer -READONLY, or answer -REDIRECT to "
        "clients that support it."},
       &Options::follower_writes},
      {{"cluster", "client-scope", "", kChoice, true, false, 0, 0, "node|cluster",
        "Whose clients CLIENT LIST and CLIENT KILL cover."},
       &Options::client_scope},
      {{"cluster", "read-consistency", "", kChoice, true, false, 0, 0,
        "linearizable|session|prefix", "Default read consistency of a new connection."},
       &Options::read_consistency},
      {{"cluster", "lease-based-reads", "", kBoolean, true, false, 0, 1, "",
        "Let the leader answer reads without asking another node. Only for machines that are "
        "never suspended."},
       &Options::lease_based_reads},
      {{"cluster", "backlog-size", "repl-backlog-size", kBytes, true, false, kMiB, kNoLimit, "",
        "Recent log kept in memory for followers; older records are read from disk."},
       &Options::backlog_size},
      {{"cluster", "emulate-redis-cluster", "cluster-enabled", kBoolean, true, false, 0, 1, "",
        "Appear to clients as a Redis Cluster with one shard."},
       &Options::emulate_redis_cluster},
      {{"cluster", "appear-as-master", "", kBoolean, true, false, 0, 1, "",
        "Make followers report master in INFO, ROLE and HELLO, for clients that write only to a "
        "master."},
       &Options::appear_as_master},
      {{"cluster", "sentinel-name", "", kString, true, false, 0, 0, "",
        "Master name for SENTINEL commands; empty: cluster-id."},
       &Options::sentinel_name},
  };
}

std::vector<Row> wal_rows() {
  using enum OptionType;
  return {
      {{"wal", "fsync", "appendfsync", kChoice, true, false, 0, 0, "always|everysec|never",
        "When the log is synced: before each answer (always), once a second (everysec), or when "
        "the system decides (never). With the last two, a power cut can lose answered writes."},
       &Options::fsync},
      {{"wal", "segment-size", "", kBytes, false, false, 64 * kKiB, 4 * kGiB, "",
        "Size of one log file; smaller on a small disk."},
       &Options::segment_size},
      {{"wal", "sector-size", "", kBytes, false, false, 0, 64 * kKiB, "",
        "Bytes that a power cut may destroy at once, to which log syncs are padded. A power of two "
        "from 512; 0: the device's, at least 4kb."},
       &Options::sector_size},
      {{"wal", "keep-for", "", kSeconds, true, false, 0, kNoLimit, "",
        "Seconds of extra log to keep, with the snapshot before it."},
       &Options::keep_for_s},
      {{"wal", "keep-bytes", "", kBytes, true, false, 0, kNoLimit, "",
        "Bytes of extra log to keep, with the snapshot before it."},
       &Options::keep_bytes},
      {{"wal", "keep-moments-for", "", kSeconds, true, false, 0, kNoLimit, "",
        "Seconds for which a node without an archive keeps the snapshot and log that can undo a "
        "FLUSHALL or FLUSHDB, while the disk has room."},
       &Options::keep_moments_for_s},
      {{"wal", "keep-lsn", "", kInteger, true, false, 0, kNoLimit, "",
        "Setting this makes the node keep the snapshot and log that restore that lsn, for "
        "keep-moments-for. It then reads 0 again."},
       &Options::keep_lsn},
      {{"wal", "max-uncommitted-bytes", "", kBytes, true, false, kMiB, kNoLimit, "",
        "Maximum log that is uncommitted, or waits for the leader's disk; above it, writes wait. "
        "It also limits what is in flight to a follower."},
       &Options::max_uncommitted_bytes},
  };
}

std::vector<Row> snapshot_rows() {
  using enum OptionType;
  return {
      {{"snapshot", "snapshot-wal-size", "", kBytes, true, false, 0, kNoLimit, "",
        "Take a snapshot when the new log exceeds both this and the last snapshot's size; 0: "
        "never. One is also taken when the log fills half its disk space. Nodes start up to a "
        "quarter earlier, and wait while another node writes one."},
       &Options::snapshot_wal_size},
      {{"snapshot", "snapshot-interval", "", kSeconds, true, false, 0, kNoLimit, "",
        "Take a snapshot when the last one is this many seconds old; 0: never."},
       &Options::snapshot_interval_s},
      {{"snapshot", "snapshot-changes", "", kInteger, true, false, 0, kNoLimit, "",
        "Minimum number of new records for snapshot-interval to apply."},
       &Options::snapshot_changes},
      {{"snapshot", "snapshot-further-rules", "", kRules, true, false, 0, kNoLimit, "",
        "More pairs of seconds and changes, as in Redis's save."},
       &Options::snapshot_further_rules},
      {{"snapshot", "write-dump", "", kBoolean, true, false, 0, 1, "",
        "Make SAVE and BGSAVE also write dbfilename in Redis's format. The snapshot rules then "
        "keep it current."},
       &Options::write_dump},
  };
}

std::vector<Row> limits_rows() {
  using enum OptionType;
  return {
      {{"limits", "max-bulk-bytes", "proto-max-bulk-len", kBytes, true, false, kMiB, 2 * kGiB - 1,
        "", "Maximum length of a string."},
       &Options::max_bulk_bytes},
      {{"limits", "max-query-bytes", "client-query-buffer-limit", kBytes, true, false, kMiB,
        kNoLimit, "", "Maximum unexecuted input of one client."},
       &Options::max_query_bytes},
      {{"limits", "max-output-bytes", "", kBytes, true, false, 0, kNoLimit, "",
        "Maximum unsent output of one client before it is disconnected; 0: no limit."},
       &Options::max_output_bytes},
      {{"limits", "max-pubsub-output-bytes", "", kBytes, true, false, 0, kNoLimit, "",
        "Like max-output-bytes, for clients that subscribe or monitor."},
       &Options::max_pubsub_output_bytes},
      {{"limits", "request-id-ttl", "", kSeconds, true, false, 1, 365 * 86400, "",
        "Seconds to keep a request id (ONCE) and its reply."},
       &Options::request_id_ttl_s},
      {{"limits", "request-id-memory", "", kBytes, true, false, kMiB, kNoLimit, "",
        "Maximum memory for request ids and their replies; above it, new ids are refused."},
       &Options::request_id_memory},
      {{"limits", "maxmemory-clients", "", kBytesOrPercent, true, false, 0, kNoLimit, "",
        "Maximum memory of all client buffers; above it, the largest clients are disconnected; 0: "
        "no limit."},
       &Options::maxmemory_clients},
      {{"limits", "max-record-bytes", "", kBytes, true, false, kMiB, 2047 * kMiB, "",
        "Maximum size of the changes of one command, transaction or script."},
       &Options::max_record_bytes},
      {{"limits", "max-reply-bytes", "", kBytes, true, false, kMiB, kNoLimit, "",
        "Maximum size of a reply that can repeat values, as of MGET; with memory-limit, also of "
        "any reply that exceeds maxmemory-clients."},
       &Options::max_reply_bytes},
      {{"limits", "tracking-table-max-keys", "", kInteger, true, false, 0, kNoLimit, "",
        "Maximum keys tracked for client-side caching; above it, some are invalidated; 0: no "
        "limit."},
       &Options::tracking_table_max_keys},
  };
}

std::vector<Row> log_rows() {
  using enum OptionType;
  return {
      {{"log", "log-level", "loglevel", kChoice, true, false, 0, 0,
        "debug|info|warning|error|verbose|notice|nothing", "Lowest severity that is logged."},
       &Options::log_level},
      {{"log", "log-file", "logfile", kString, false, false, 0, 0, "",
        "File for log messages; empty: standard output."},
       &Options::log_file},
      {{"log", "log-rotate-size", "", kBytes, false, false, 0, kNoLimit, "",
        "Size at which the log file is rotated; 0: never."},
       &Options::log_rotate_size},
      {{"log", "log-rotate-files", "", kInteger, false, false, 1, 1000, "",
        "Rotated log files to keep."},
       &Options::log_rotate_files},
      {{"log", "syslog-enabled", "", kBoolean, true, false, 0, 1, "",
        "Also log to syslog. If syslog blocks, so does the log file."},
       &Options::syslog_enabled},
      {{"log", "syslog-ident", "", kString, true, false, 0, 0, "", "Program name in syslog."},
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
        "Milliseconds a script runs before other clients get -BUSY and can kill it; 0: never."},
       &Options::busy_reply_threshold_ms},
      {{"scripts", "script-time-limit-ms", "", kInteger, true, false, 0, kNoLimit, "",
        "Run time after which a script is stopped and rolled back; 0: no limit."},
       &Options::script_time_limit_ms},
      {{"scripts", "script-memory-limit", "", kBytes, true, false, kMiB, kNoLimit, "",
        "Maximum Lua memory for scripts, and separately for functions."},
       &Options::script_memory_limit},
      {{"scripts", "script-cache-size", "", kBytes, true, false, 0, kNoLimit, "",
        "Size of the cache of compiled scripts."},
       &Options::script_cache_size},
      {{"scripts", "script-numbers", "", kChoice, true, false, 0, 0, "auto|17-digits|shortest",
        "Spelling of the numbers that scripts pass to commands; auto: as the data was written."},
       &Options::script_numbers},
  };
}

// Clients and tests look at Redis's names for how a value is held. But for HyperLogLogs, which are
// strings in Redis's format, they change nothing else here.
std::vector<Row> encoding_rows() {
  using enum OptionType;
  return {
      {{"encoding", "hash-max-listpack-entries", "hash-max-ziplist-entries", kInteger, true, false,
        0, kNoLimit, "", "Maximum fields of a hash that OBJECT ENCODING reports as listpack."},
       &Options::hash_max_listpack_entries},
      {{"encoding", "hash-max-listpack-value", "hash-max-ziplist-value", kInteger, true, false, 0,
        kNoLimit, "", "Maximum field or value length of a listpack hash."},
       &Options::hash_max_listpack_value},
      {{"encoding", "list-max-listpack-size", "list-max-ziplist-size", kInteger, true, false,
        INT32_MIN, kNoLimit, "", "Maximum elements of a listpack list; -1 to -5: 4 to 64 KiB."},
       &Options::list_max_listpack_size},
      {{"encoding", "list-compress-depth", "", kInteger, true, false, 0, kNoLimit, "",
        "Accepted but without effect: lists are not compressed."},
       &Options::list_compress_depth},
      {{"encoding", "set-max-intset-entries", "", kInteger, true, false, 0, kNoLimit, "",
        "Maximum members of a set that OBJECT ENCODING reports as intset."},
       &Options::set_max_intset_entries},
      {{"encoding", "set-max-listpack-entries", "", kInteger, true, false, 0, kNoLimit, "",
        "Maximum members of a listpack set."},
       &Options::set_max_listpack_entries},
      {{"encoding", "set-max-listpack-value", "", kInteger, true, false, 0, kNoLimit, "",
        "Maximum member length of a listpack set."},
       &Options::set_max_listpack_value},
      {{"encoding", "zset-max-listpack-entries", "zset-max-ziplist-entries", kInteger, true, false,
        0, kNoLimit, "", "Maximum members of a listpack sorted set."},
       &Options::zset_max_listpack_entries},
      {{"encoding", "zset-max-listpack-value", "zset-max-ziplist-value", kInteger, true, false, 0,
        kNoLimit, "", "Maximum member length of a listpack sorted set."},
       &Options::zset_max_listpack_value},
      {{"encoding", "stream-node-max-entries", "", kInteger, true, false, 0, kNoLimit, "",
        "Maximum entries of a stream node, which ~ trims as a whole; 0: no limit."},
       &Options::stream_node_max_entries},
      {{"encoding", "stream-node-max-bytes", "", kBytes, true, false, 0, kNoLimit, "",
        "Maximum size of a stream node, as Redis counts it; 0: no limit."},
       &Options::stream_node_max_bytes},
      {{"encoding", "stream-idmp-duration", "", kInteger, true, false, 1,
        storage::kMaxIdempotenceSeconds, "",
        "Seconds for which a stream recognises a repeated XADD IDMP."},
       &Options::stream_idmp_duration_s},
      {{"encoding", "stream-idmp-maxsize", "", kInteger, true, false, 1,
        storage::kMaxIdempotenceTokens, "", "Idempotent IDs that a stream keeps per producer."},
       &Options::stream_idmp_maxsize},
      {{"encoding", "hll-sparse-max-bytes", "", kBytes, true, false, 0, kNoLimit, "",
        "Maximum size of a sparse HyperLogLog, which is smaller but slower."},
       &Options::hll_sparse_max_bytes},
  };
}

std::vector<Row> observe_rows() {
  using enum OptionType;
  return {
      {{"observe", "notify-keyspace-events", "", kEvents, true, false, 0, 0, "",
        "Keyspace events to publish, in Redis's letters; empty: none."},
       &Options::notify_keyspace_events},
      {{"observe", "slowlog-log-slower-than", "commandlog-execution-slower-than", kInteger, true,
        false, -1, kNoLimit, "", "Slow log threshold in microseconds; -1: off."},
       &Options::slowlog_log_slower_than_us},
      {{"observe", "slowlog-max-len", "commandlog-slow-execution-max-len", kInteger, true, false, 0,
        1'000'000, "", "Maximum entries in the slow log."},
       &Options::slowlog_max_len},
      {{"observe", "commandlog-request-larger-than", "", kInteger, true, false, -1, kNoLimit, "",
        "COMMANDLOG threshold for large requests, in bytes; -1: off."},
       &Options::commandlog_request_larger_than},
      {{"observe", "commandlog-large-request-max-len", "", kInteger, true, false, 0, 1'000'000, "",
        "Maximum large requests in COMMANDLOG."},
       &Options::commandlog_large_request_max_len},
      {{"observe", "commandlog-reply-larger-than", "", kInteger, true, false, -1, kNoLimit, "",
        "COMMANDLOG threshold for large replies, in bytes; -1: off."},
       &Options::commandlog_reply_larger_than},
      {{"observe", "commandlog-large-reply-max-len", "", kInteger, true, false, 0, 1'000'000, "",
        "Maximum large replies in COMMANDLOG."},
       &Options::commandlog_large_reply_max_len},
      {{"observe", "latency-monitor-threshold", "", kInteger, true, false, 0, kNoLimit, "",
        "LATENCY threshold in milliseconds; 0: off."},
       &Options::latency_monitor_threshold_ms},
      {{"observe", "enable-debug-command", "", kChoice, false, false, 0, 0, "no|yes|local",
        "Who may run DEBUG: nobody, everybody, or local clients."},
       &Options::enable_debug_command},
  };
}

}  // namespace

const std::vector<OptionRow>& option_rows() {
  static const auto* const kRows = [] {
    auto* all = new std::vector<Row>();
    std::array sections = {node_rows(),      connection_rows(), process_rows(),  defrag_rows(),
                           users_rows(),     tls_rows(),        metrics_rows(),  import_rows(),
                           peer_rows(),      cluster_rows(),    region_rows(),   shard_rows(),
                           migration_rows(), wal_rows(),        snapshot_rows(), archive_rows(),
                           limits_rows(),    script_rows(),     log_rows(),      encoding_rows(),
                           module_rows(),    observe_rows()};
    for (std::vector<Row>& section : sections) {
      for (Row& row : section) all->push_back(std::move(row));
    }
    return all;
  }();
  return *kRows;
}

}  // namespace kvorum::server
