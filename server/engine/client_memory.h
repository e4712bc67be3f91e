// What the buffers of clients take, and the limit maxmemory-clients. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>

#include "server/engine/host/host.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/options/options.h"
#include "server/engine/session/session.h"
#include "server/engine/stats/statistics.h"

namespace kvorum::server {

// maxmemory-clients in bytes; 0: no limit.
uint64_t limit_of_client_buffers(const Options& options);

// About what so many watched keys or subscriptions take, in the client's table and in the index.
inline size_t bytes_of_listed_names(size_t names, size_t name_bytes) {
  return 256 * names + 2 * name_bytes;
}

// Bytes of the session's input buffer, queued transaction, forwarded commands, unsent replies,
// watches, subscriptions, tracked prefixes and blocked command.
size_t buffer_bytes_of(const Session& session);

// Sums of buffer_bytes_of(), by who is at the other end.
struct SessionBuffers {
  size_t client_bytes = 0;
  size_t replica_bytes = 0;  // Redis replicas
  size_t link_bytes = 0;     // other members, regions and shards
};
SessionBuffers sum_buffers(const Sessions& sessions);

// Closes clients, those with the largest buffers first, until the rest is within the limit. Clients
// of other nodes count with what they hold here. Those that have said CLIENT NO-EVICT count, but
// are never closed; other nodes do not count.
class ClientEviction {
 public:
  ClientEviction(Host& host, const Options& options, const Sessions& sessions,
                 const ClusterHandle& cluster, Statistics& statistics)
      : host_(host),
        options_(options),
        sessions_(sessions),
        cluster_(cluster),
        statistics_(statistics) {}

  // Counts all buffers. If the heap has used up all usable memory, clients keep less than their
  // limit. REQUIRES: the host has just updated the input figures.
  void evict();
  // For use between two commands: leaves out the input buffers. Returns by how many bytes the
  // buffers may grow until the next call.
  uint64_t evict_for_output();

 private:
  uint64_t evict_down_to(uint64_t limit, size_t (*bytes_of)(const Session&));

  Host& host_;
  const Options& options_;
  const Sessions& sessions_;
  const ClusterHandle& cluster_;
  Statistics& statistics_;
};

}  // namespace kvorum::server
