#include "server/engine/options/without_meaning.h"

#include <vector>

#include "base/text.h"

namespace kvorum::server {

namespace {

// Each by its whole name, so that a misspelt `cluster-secret` is not taken for one of them.
constexpr std::string_view kNamesWithoutMeaning =
    "active-defrag-max-scan-fields active-expire-effort "
    "activerehashing always-show-logo aof-disable-auto-gc "
    "aof-load-corrupt-tail-max-size aof-rewrite-cpulist aof-rewrite-incremental-fsync "
    "aof-timestamp-enabled aof-use-rdb-preamble aof_rewrite_cpulist array-slice-size "
    "array-sparse-kmax array-sparse-kmin bgsave-cpulist bgsave_cpulist "
    "bio-cpulist bio_cpulist cluster-allow-pubsubshard-when-down "
    "cluster-allow-reads-when-down cluster-allow-replica-migration cluster-announce-bus-port "
    "cluster-announce-client-ipv4 cluster-announce-client-ipv6 cluster-announce-client-port "
    "cluster-announce-client-tls-port cluster-announce-hostname cluster-announce-human-nodename "
    "cluster-announce-ip cluster-announce-port cluster-announce-tls-port cluster-blacklist-ttl "
    "cluster-compatibility-sample-ratio cluster-config-file cluster-config-save-behavior "
    "cluster-databases cluster-link-sendbuf-limit cluster-manual-failover-timeout "
    "cluster-migration-barrier cluster-node-timeout cluster-ping-interval cluster-port "
    "cluster-preferred-endpoint-type cluster-replica-no-failover cluster-replica-validity-factor "
    "cluster-require-full-coverage cluster-slave-no-failover cluster-slave-validity-factor "
    "cluster-slot-migration-handoff-max-lag-bytes cluster-slot-migration-log-max-len "
    "cluster-slot-migration-write-pause-timeout cluster-slot-stats-enabled crash-log-enabled "
    "crash-memcheck-enabled debug-context disable-thp dual-channel-replication-enabled dynamic-hz "
    "enable-debug-assert enable-module-command enable-protected-configs events-per-io-thread "
    "extended-redis-compatibility gopher-enabled hash-seed hide-user-data-from-log hz "
    "ignore-warnings io-threads-always-active io-threads-do-reads jemalloc-bg-thread "
    "key-load-delay "
    "key-memory-histograms latency-tracking latency-tracking-info-percentiles "
    "lazyexpire-nested-arbitrary-keys lazyfree-lazy-eviction lazyfree-lazy-expire "
    "lazyfree-lazy-server-del lazyfree-lazy-user-del lazyfree-lazy-user-flush "
    "list-max-ziplist-entries list-max-ziplist-value loading-process-events-interval-bytes "
    "locale-collate log-format log-timestamp-format lookahead lua-enable-deprecated-api "
    "lua-enable-insecure-api lua-replicate-commands "
    "max-new-connections-per-cycle max-new-tls-connections-per-cycle maxmemory-eviction-tenacity "
    "min-io-threads-avoid-copy-reply min-string-size-avoid-copy-reply "
    "min-string-size-avoid-copy-reply-threaded "
    "mptcp no-appendfsync-on-rewrite "
    "prefetch-batch-max-size proc-title-template "
    "propagation-error-behavior rdb-del-sync-files rdb-key-save-delay rdb-save-incremental-fsync "
    "rdb-version-check rdbchecksum rdbcompression rdma-bind rdma-completion-vector rdma-rx-size "
    "repl-backlog-ttl repl-disable-tcp-nodelay repl-diskless-load repl-diskless-sync "
    "repl-diskless-sync-delay repl-diskless-sync-max-replicas repl-mptcp "
    "replica-full-sync-buffer-limit replica-ignore-disk-write-errors "
    "replica-ignore-maxmemory replica-lazy-flush replica-read-only "
    "replica-serve-stale-data req-res-logfile sanitize-dump-payload server-cpulist server_cpulist "
    "set-proc-title shutdown-timeout "
    "slave-ignore-maxmemory slave-lazy-flush slave-read-only "
    "slave-serve-stale-data slot-migration-max-failover-repl-bytes slowlog-entry-max-argc "
    "slowlog-entry-max-string-len stop-writes-on-bgsave-error "
    "use-exit-on-panic vset-force-single-threaded-execution watchdog-period ";

}  // namespace

std::span<const std::string_view> directives_without_meaning() {
  static const auto* const kNames = new std::vector(base::split(kNamesWithoutMeaning, " "));
  return *kNames;
}

}  // namespace kvorum::server
