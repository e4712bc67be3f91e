#include "server/shell/loop/open_files.h"

#include <sys/resource.h>

#include <algorithm>

#include "server/shell/http/metrics_port.h"
#include "server/shell/loop/peer_admission.h"
#include "storage/shards/shard_map.h"

namespace kvorum::server {

namespace {

// Open files that belong to no client or peer: log, snapshots, backups, listening sockets, the
// loop's own.
constexpr size_t kOwnFiles = 64;
// For each peer: the connections in both directions, a second descriptor for one of them, and the
// files from which it is sent the log and a snapshot.
constexpr size_t kFilesPerPeer = 5;
// For the links that other regions open, and the files from which they are sent the log or a copy.
constexpr size_t kRegionFiles = 64;
// For each address of another region: the connection, and a second descriptor for it.
constexpr size_t kFilesPerRegionAddress = 2;
// For a link in each direction to every other shard, and a second descriptor for one of them.
constexpr size_t kShardFiles = 3 * storage::kMaxShards;
// For each of the two threads: the pipes of rclone, and the files that it reads.
constexpr size_t kArchiveFiles = 24;

}  // namespace

size_t own_files(const Options& options) {
  const size_t peers = options.peers.size();
  const size_t handshakes = options.tls_cert_file.empty() ? 0 : kHandshakeSlots;
  const size_t addresses = options.region_sources.size() + options.region_join.size();
  const size_t regions =
      options.region_secret.empty() ? 0 : kRegionFiles + kFilesPerRegionAddress * addresses;
  return kOwnFiles + handshakes + MetricsPort::open_files(options) + regions +
         (options.shard_secret.empty() ? 0 : kShardFiles) +
         (expects_other_servers(options) ? kPeerSlots : 0) +
         (options.archive.empty() ? 0 : kArchiveFiles) + (peers > 1 ? kFilesPerPeer * peers : 0);
}

uint64_t clients_beside(uint64_t own, uint64_t clients) {
  rlimit limit;
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return clients;
  const rlim_t wanted = own + clients;
  if (limit.rlim_cur < wanted) {
    rlimit raised = limit;
    raised.rlim_cur = std::min(wanted, limit.rlim_max);
    if (setrlimit(RLIMIT_NOFILE, &raised) == 0) limit = raised;
  }
  return limit.rlim_cur <= own ? 0 : std::min<uint64_t>(clients, limit.rlim_cur - own);
}

}  // namespace kvorum::server
