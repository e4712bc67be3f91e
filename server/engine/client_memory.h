// What the buffers of clients take, and the limit maxmemory-clients. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/functional/function_ref.h"
#include "server/engine/options/options.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

class ReplyGates;
struct TaskContext;

// maxmemory-clients in bytes; 0: no limit.
uint64_t limit_of_client_buffers(const Options& options);

// About what so many watched keys or subscriptions take, in the client's table and in the index.
inline size_t bytes_of_listed_names(size_t names, size_t name_bytes) {
  return 256 * names + 2 * name_bytes;
}

// Bytes of the session's input and output buffers, queued transaction, forwarded commands, watches,
// subscriptions, tracked prefixes and blocked command. Output that it shares counts in full.
size_t buffer_bytes_of(const Session& session);

// What the sessions' buffers take together, by who is at the other end.
struct SessionBuffers {
  size_t client_bytes = 0;   // with all that is shared, once
  size_t replica_bytes = 0;  // Redis replicas
  size_t link_bytes = 0;     // other members, regions and shards
};
SessionBuffers sum_buffers(const Sessions& sessions, const SharedOutput& shared);

// Keeps clients within their limit: frees the room that they do not use, and then closes them,
// those with the largest buffers first. Clients of other nodes count with what they hold here.
// Those that have said CLIENT NO-EVICT count, but are never closed; other nodes do not count.
class ClientEviction {
 public:
  ClientEviction(TaskContext& task, const Sessions& sessions, ReplyGates& gates)
      : task_(task), sessions_(sessions), gates_(gates) {}

  // Counts all buffers. If the heap has used up all usable memory, clients keep less than their
  // limit. REQUIRES: the host has just updated the input figures.
  void evict();
  // For use between two commands: leaves out the input buffers. Returns by how many bytes the
  // buffers may grow until the next call.
  uint64_t evict_for_output();
  void free_spare_output();

 private:
  using BytesOf = size_t (*)(const Session&);

  void for_each_client(absl::FunctionRef<void(Session&)> visit);
  uint64_t evict_down_to(uint64_t limit, BytesOf own_bytes_of);
  uint64_t close_largest(uint64_t limit, BytesOf own_bytes_of);
  void log_oversized_client(const Session& session, size_t bytes);
  void log_largest_client(const Session& session, size_t bytes, uint64_t limit);

  TaskContext& task_;
  const Sessions& sessions_;
  ReplyGates& gates_;
  int64_t next_oversized_log_us_ = 0, next_largest_log_us_ = 0;  // monotonic
};

}  // namespace kvorum::server
