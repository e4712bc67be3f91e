#include "server/engine/client_memory.h"

#include <algorithm>
#include <vector>

#include "server/engine/node.h"

namespace kvorum::server {
namespace {

// 0: no limit.
uint64_t limit_of_client_buffers(const Options& options) {
  // If the limit was set too low by mistake, a client must still be able to raise it.
  constexpr uint64_t kLeastBytes = 128 << 10;
  const int64_t setting = options.maxmemory_clients;
  const uint64_t bytes = setting >= 0 ? static_cast<uint64_t>(setting)
                                      : options.maxmemory / 100 * static_cast<uint64_t>(-setting);
  return bytes == 0 ? 0 : std::max(bytes, kLeastBytes);
}

}  // namespace

size_t buffer_bytes_of(const Session& session) {
  return session.query_buffer_bytes + session.query_buffer_free_bytes + session.queued_bytes +
         session.output.size();
}

void evict_clients(Node& node) {
  const uint64_t limit = limit_of_client_buffers(node.options().values());
  if (limit == 0) return;
  uint64_t total = 0;
  std::vector<Session*> candidates;
  for (const auto& [id, session] : node.sessions()) {
    if (session->peer != storage::NodeId{0} || session->state() == SessionState::kClosed) continue;
    const size_t bytes = buffer_bytes_of(*session);
    total += bytes;
    if (!session->no_evict && bytes > 0) candidates.push_back(session.get());
  }
  if (total <= limit) return;
  std::sort(candidates.begin(), candidates.end(), [](const Session* a, const Session* b) {
    return buffer_bytes_of(*a) > buffer_bytes_of(*b);
  });
  for (Session* session : candidates) {
    total -= buffer_bytes_of(*session);
    session->close_now();
    ++node.statistics().evicted_clients;
    if (total <= limit) return;
  }
}

}  // namespace kvorum::server
