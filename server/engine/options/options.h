// Every option of the server in one table: TOML key, flag, CONFIG name, type, limits, default and
// the sentence that documents it. The file reader, the command line, CONFIG and
// docs/reference/configuration.md all read this table; what several options must agree on is in
// cluster_options.h. Belongs to the loop once the server runs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "server/engine/options/command_names.h"
#include "server/engine/options/role.h"
#include "storage/disk/types.h"

namespace kvorum::server {

// The version of Redis that kvorum behaves like; clients choose by it what they may send. The
// option redis-version announces another.
inline constexpr std::string_view kRedisVersion = "7.4.0";

// A user as a configuration file gives it.
struct UserLine {
  std::vector<std::string> words;  // the name, then rules
  std::string origin;              // "redis.conf:12"
};

struct MemberMemory {
  storage::NodeId node{0};
  uint64_t usable_bytes = 0;  // see usable_memory()
};

// The values in force, by the names of the options: `write-timeout-ms` → write_timeout_ms.
struct Options {
  // Not inline: each is several kilobytes of code, which every library would compile again.
  Options();
  Options(const Options& other);
  Options& operator=(const Options& other);
  ~Options();

  // [node]
  int64_t id = 1;
  std::vector<std::string> bind = {"-127.0.0.1", "-::1"};  // "-": may be missing
  int64_t port = 6379;                                     // 0: no TCP
  std::string unix_socket;
  int64_t unix_socket_permissions = 0;  // 0: the umask's
  std::string unix_socket_group;
  std::string data_dir = "./data";
  int64_t databases = 16;
  bool protected_mode = true;
  std::string requirepass;
  int64_t requirepass_overlap_s = 0;
  int64_t maxclients = 10000;
  std::string option_dir;
  uint64_t memory_limit = 0;
  uint64_t maxmemory = 0;
  std::string maxmemory_policy = "noeviction";
  int64_t maxmemory_samples = 5;
  int64_t lfu_log_factor = 10;
  int64_t lfu_decay_minutes = 1;  // lfu-decay-time
  int64_t timeout_s = 0;
  int64_t tcp_keepalive_s = 300;
  int64_t tcp_backlog = 511;
  std::string bind_source_addr, availability_zone;
  int64_t io_threads = 0;  // 0: default_io_threads
  std::string redis_version = std::string(kRedisVersion);
  // [process]
  bool daemonize = false;
  bool huge_pages = true;
  std::string pidfile;
  std::string supervised = "no";  // no, systemd, upstart, auto
  std::string shutdown_on_sigterm = "default", shutdown_on_sigint = "default";
  std::string oom_score_adj = "no", oom_score_adj_values = "0 200 800";
  // [defrag]
  bool active_defrag = true;
  uint64_t active_defrag_ignore_bytes = 8 << 20;
  int64_t active_defrag_threshold_lower = 10, active_defrag_threshold_upper = 100;  // percent
  int64_t active_defrag_cycle_min = 1, active_defrag_cycle_max = 25;                // percent
  int64_t active_defrag_cycle_us = 500;
  // [users]
  std::string aclfile;
  std::string acl_pubsub_default = "resetchannels";  // or allchannels
  int64_t acllog_max_len = 128;
  bool trust_stale_users = false;
  bool rescue_access = false;
  // [tls]
  int64_t tls_port = 0;  // 0: none
  std::string tls_cert_file, tls_key_file, tls_key_file_pass;
  std::string tls_client_cert_file, tls_client_key_file, tls_client_key_file_pass;
  std::string tls_ca_cert_file, tls_ca_cert_dir, tls_dh_params_file;
  std::string tls_auth_clients = "yes";               // yes, no, optional
  std::string tls_auth_clients_user = "off";          // off, cn
  int64_t tls_auto_reload_interval_s = 1;             // 0: never
  bool tls_replication = false, tls_cluster = false;  // see dials_with_tls()
  bool tls_refuse_plain_peers = false;
  bool tls_verify_peer_name = true;
  std::string tls_protocols, tls_ciphers, tls_ciphersuites;  // empty: the defaults
  bool tls_prefer_server_ciphers = false;
  bool tls_session_caching = true;
  int64_t tls_session_cache_size = 20480;
  int64_t tls_session_cache_timeout_s = 300;
  // [metrics]
  int64_t metrics_port = 0;                                        // 0: no HTTP
  std::vector<std::string> metrics_bind = {"-127.0.0.1", "-::1"};  // as `bind`
  // [import]: Redis's files, for a first start
  std::string import_dir;  // where they are; empty: in data_dir
  std::string dbfilename = "dump.rdb";
  std::string appendonly;  // "yes", "no"; empty: it was not said
  std::string appenddirname = "appendonlydir";
  std::string appendfilename = "appendonly.aof";
  bool aof_load_truncated = true;
  // [cluster]
  std::string cluster_id;
  std::string cluster_secret, cluster_previous_secret;
  std::vector<std::string> peers;  // "1=127.0.0.1:7000"; see parse_peers()
  bool members_follow_peers = false;
  bool witness = false;
  [[nodiscard]] NodeRole role() const { return witness ? kWitnessRole : kDataNodeRole; }
  std::string write_quorum = "majority";
  int64_t min_replicas_to_write = 0;
  int64_t write_timeout_ms = 5000;
  bool sentinel_without_password = false;
  int64_t replica_priority = 100;
  bool replica_announced = true;
  int64_t heartbeat_ms = 50;
  int64_t election_timeout_ms = 300;
  int64_t max_clock_drift_ms = 500;
  std::string divergence = "save";                // save, merge
  std::string follower_writes = "forward";        // forward, readonly, redirect
  std::string client_scope = "cluster";           // node, cluster
  std::string read_consistency = "linearizable";  // see parse_consistency()
  bool lease_based_reads = false;
  uint64_t backlog_size = 16 << 20;
  bool emulate_redis_cluster = false;
  bool appear_as_master = false;
  std::string sentinel_name;  // empty: cluster_id
  // [region]
  std::string region_name, region_secret, region_previous_secret;
  std::vector<std::string> region_sources, region_join;
  bool region_tls = false;
  int64_t region_timeout_ms = 5000;
  uint64_t region_backlog_limit = 0;  // 0: the disk is the limit
  bool region_auto_remove = false;
  uint64_t region_history_memory = 64 << 20;
  std::string region_read_quorum = "1", region_write_quorum = "1";
  // [shard]
  std::string shard_secret, shard_previous_secret;
  bool shard_tls = false;
  int64_t shard_timeout_ms = 5000;
  int64_t shard_pause_ms = 300;
  bool shard_allow_differences = false;
  // [migration]
  std::vector<std::string> replicaof;  // a host and a port
  std::string master_user, master_auth;
  int64_t repl_timeout_s = 60, repl_ping_period_s = 10, replica_max_lag_s = 10;
  std::string replica_announce_ip;    // empty: the source goes by the connection
  int64_t replica_announce_port = 0;  // 0: the port that clients use
  std::string source_tls = "auto";    // yes, no; auto: as tls-replication
  bool source_accept_loss = false;
  bool source_skip_unsupported = false;
  // [wal]
  storage::FsyncPolicy fsync = storage::FsyncPolicy::kAlways;
  uint64_t segment_size = 64 << 20;
  uint64_t sector_size = 0;  // 0: what the device says
  int64_t keep_for_s = 0;
  int64_t keep_moments_for_s = 86'400, keep_lsn = 0;
  uint64_t keep_bytes = 0;
  uint64_t max_uncommitted_bytes = 256 << 20;
  // [snapshot]
  uint64_t snapshot_wal_size = 1 << 30;  // 0: never
  int64_t snapshot_interval_s = 3600;    // 0: never
  uint64_t snapshot_changes = 1;
  std::vector<int64_t> snapshot_further_rules;  // seconds, changes, seconds, changes, …
  bool write_dump = true;
  // [archive]
  std::string archive;
  int64_t archive_keep_for_s = int64_t{7} * 86'400;
  int64_t archive_interval_s = 5;
  std::string restore_from, restore_until, restore_history;
  bool restore_optional = false;
  // [limits]
  uint64_t max_bulk_bytes = 512 << 20;  // proto-max-bulk-len
  uint64_t max_query_bytes = 1 << 30;   // client-query-buffer-limit
  uint64_t max_output_bytes = 0;        // client-output-buffer-limit normal, hard; 0: none
  uint64_t max_pubsub_output_bytes = 32 << 20;
  int64_t request_id_ttl_s = 300;
  uint64_t request_id_memory = 128 << 20;
  int64_t maxmemory_clients = 0;  // negative: percent of maxmemory
  uint64_t max_record_bytes = 1 << 30;
  uint64_t max_reply_bytes = 1 << 30;
  int64_t tracking_table_max_keys = 1'000'000;  // 0: no limit
  // [scripts]
  int64_t busy_reply_threshold_ms = 5000;  // 0: never
  int64_t script_time_limit_ms = 30'000;   // 0: none
  uint64_t script_memory_limit = 1 << 30;
  uint64_t script_cache_size = 16 << 20;
  std::string script_numbers = "auto";
  // [log]
  std::string log_level = "info";
  std::string log_file;          // empty: standard output
  uint64_t log_rotate_size = 0;  // 0: no rotation
  int64_t log_rotate_files = 5;
  bool syslog_enabled = false;
  std::string syslog_ident = "redis", syslog_facility = "local0";  // what existing filters match
  // [encoding]
  int64_t hash_max_listpack_entries = 512;
  int64_t hash_max_listpack_value = 64;
  int64_t list_max_listpack_size = -2;
  int64_t list_compress_depth = 0;
  int64_t set_max_intset_entries = 512;
  int64_t set_max_listpack_entries = 128;
  int64_t set_max_listpack_value = 64;
  int64_t zset_max_listpack_entries = 128;
  int64_t zset_max_listpack_value = 64;
  int64_t stream_node_max_entries = 100;
  uint64_t stream_node_max_bytes = 4096;
  int64_t stream_idmp_duration_s = 100;
  int64_t stream_idmp_maxsize = 100;
  uint64_t hll_sparse_max_bytes = 3000;
  // [modules]
  int64_t search_default_dialect = 1;
  std::string search_default_scorer = "BM25STD";
  int64_t search_min_prefix = 2;
  int64_t search_timeout_ms = 5000;  // 0: none
  double bf_error_rate = 0.01;
  int64_t bf_initial_size = 100, bf_expansion_factor = 2;
  // [observe]
  std::string notify_keyspace_events;
  int64_t slowlog_log_slower_than_us = 10000;
  int64_t slowlog_max_len = 128;
  int64_t commandlog_request_larger_than = 1 << 20;  // -1: none
  int64_t commandlog_large_request_max_len = 128;
  int64_t commandlog_reply_larger_than = 1 << 20;  // -1: none
  int64_t commandlog_large_reply_max_len = 128;
  int64_t latency_monitor_threshold_ms = 0;
  std::string enable_debug_command = "no";  // no, yes, local
  // Without a row in the table.
  std::vector<UserLine> user_lines;     // `user` directives
  CommandNames command_names;           // not shown by CONFIG GET: a new name may be a secret
  bool data_dir_is_shared = false;      // given as Redis's `dir`, which may hold anybody's files
  int64_t default_io_threads = 1;       // what suits this machine
  MemberMemory smallest_member;         // of those that have told a memory-limit
  uint64_t smallest_witness_bytes = 0;  // its usable memory; 0: no witness has a limit

  int64_t io_threads_in_force() const { return io_threads != 0 ? io_threads : default_io_threads; }
};

// In the order of storage::FsyncPolicy.
inline constexpr std::string_view kFsyncNames[] = {"always", "everysec", "never"};

enum class OptionType : uint8_t {
  kBoolean,
  kInteger,
  kBytes,
  kBytesOrPercent,  // "10%" is held as -10
  kSeconds,
  kOctal,
  kFraction,  // above 0 and below 1
  kString,
  kStringList,
  kChoice,
  kEvents,
  kQuorum,
  kThreeNumbers,  // a version: "7.4.0"
  kRules          // pairs of numbers
};

struct Option {
  std::string_view section;     // "wal"
  std::string_view name;        // "segment-size": --flag and CONFIG name, unique
  std::string_view redis_name;  // further CONFIG name where Redis has one: "appendfsync"; or empty
  OptionType type;
  bool changeable;                  // by CONFIG SET while running
  bool secret;                      // never logged
  int64_t minimum, maximum;         // for numbers
  std::string_view choices;         // "always|everysec|never"
  std::string_view documentation;   // one sentence
  std::string_view short_key = {};  // TOML key where it is not the name: [cluster] "id"

  std::string_view key() const { return short_key.empty() ? name : short_key; }
  // Given for a single run. CONFIG REWRITE leaves whatever the file says about it.
  bool is_for_one_run() const { return name == "rescue-access"; }
};

class OptionTable {
 public:
  const Options& values() const { return values_; }
  static std::span<const Option> options();
  static const Option* find(std::string_view name);  // by name or redis_name, any case
  static const Option* find_key(std::string_view section, std::string_view key);  // of the file
  static std::string_view nearest(std::string_view name);  // by edit distance, over names and keys

  // As text, in the form `set` takes. Bytes are plain numbers.
  std::string get(const Option& option) const;
  static std::string default_value(const Option& option);
  // Checks type and limits; on error nothing changes. "64mb", "1gb", "yes|no|true|false".
  [[nodiscard]] absl::Status set(const Option& option, std::string_view text);

  void set_command_names(CommandNames names) { values_.command_names = std::move(names); }
  void add_user_line(UserLine line) { values_.user_lines.push_back(std::move(line)); }
  void set_data_dir_shared(bool shared) { values_.data_dir_is_shared = shared; }
  void set_default_io_threads(int64_t threads) { values_.default_io_threads = threads; }
  void set_smallest_member(MemberMemory member) { values_.smallest_member = member; }
  void set_smallest_witness(uint64_t usable_bytes) {
    values_.smallest_witness_bytes = usable_bytes;
  }

  // Gives this node another default, as memory-limit does. The value in force does not change.
  void set_own_default(const Option& option, std::string text);
  std::string own_default(const Option& option) const;
  bool is_default(const Option& option) const;

  // Where the value comes from, for messages: "node.toml:7", "--peers". One for each element of a
  // list that is written over several lines; the last holds for further elements.
  void set_origin(const Option& option, std::vector<std::string> origin);
  [[nodiscard]] bool has_origin(const Option& option) const;
  // "the default" where nothing set it.
  std::string origin(const Option& option, size_t element = 0) const;

  // Notes that the present value comes from option-dir.
  void mark_from_directory(const Option& option) { from_directory_[option.name] = get(option); }
  void unmark_from_directory(const Option& option) { from_directory_.erase(option.name); }
  // False if CONFIG REWRITE leaves the option out, as its value must go on following its source.
  [[nodiscard]] bool belongs_in_file(const Option& option) const;

 private:
  Options values_;
  std::map<std::string_view, std::vector<std::string>> origins_;           // by name
  std::map<std::string_view, std::string> own_defaults_, from_directory_;  // by name
};

}  // namespace kvorum::server
