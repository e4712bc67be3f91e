#include "server/engine/client_memory.h"

#include <algorithm>
#include <vector>

#include "server/engine/host/memory_budget.h"
#include "server/engine/options/memory_limit.h"
#include "server/engine/session/session_kind.h"

namespace kvorum::server {
namespace {

size_t bytes_without_input(const Session& session) {
  return (session.waits_for == nullptr ? 0 : session.waits_for->bytes) + session.multi.bytes +
         session.forwarding.bytes + session.unsent_output_bytes() + session.name.size() +
         session.library_name.size() + session.library_version.size() +
         session.tracked_prefix_bytes +
         bytes_of_listed_names(session.watches.size() + session.subscriptions.size(),
                               session.watches.name_bytes() + session.subscriptions.name_bytes());
}

}  // namespace

uint64_t limit_of_client_buffers(const Options& options) {
  // If the limit was set too low by mistake, a client must still be able to raise it.
  constexpr uint64_t kLeastBytes = 128 << 10;
  const int64_t setting = options.maxmemory_clients;
  const uint64_t bytes = setting >= 0 ? static_cast<uint64_t>(setting)
                                      : options.maxmemory / 100 * static_cast<uint64_t>(-setting);
  return bytes == 0 ? 0 : std::max(bytes, kLeastBytes);
}

size_t buffer_bytes_of(const Session& session) {
  return session.connection.query_buffer_bytes + session.connection.query_buffer_free_bytes +
         bytes_without_input(session);
}

SessionBuffers sum_buffers(const Sessions& sessions) {
  SessionBuffers sums;
  for (const auto& [id, session] : sessions) {
    const size_t bytes = buffer_bytes_of(*session);
    if (session->is_replica) {
      sums.replica_bytes += bytes;
    } else if (is_client(*session)) {
      sums.client_bytes += bytes;
    } else {
      sums.link_bytes += bytes;
    }
  }
  return sums;
}

void ClientEviction::evict() {
  const uint64_t limit = limit_of_client_buffers(options_);
  if (limit == 0) return;
  // The limits of data, clients and other buffers add up to more than there is.
  if (!MemoryBudget::is_notable(evict_down_to(limit, buffer_bytes_of), options_)) return;
  const uint64_t reserve = usable_memory(options_) - heap_marks(options_).full_bytes;
  if (!MemoryBudget::heap_has_room(0, host_, options_, reserve))
    evict_down_to(MemoryBudget::notable_bytes(options_), buffer_bytes_of);
}

uint64_t ClientEviction::evict_for_output() {
  // Each call looks at all clients, so they must not come after every reply.
  constexpr uint64_t kLeastStepBytes = 64 << 10;
  const uint64_t limit = limit_of_client_buffers(options_);
  if (limit == 0) return UINT64_MAX;
  const uint64_t total = evict_down_to(limit, bytes_without_input);
  // Copies for many subscribers come and go faster than the allocator gives back their pages.
  if (MemoryBudget::is_notable(total, options_)) host_.release_free_memory(/*may_wait=*/false);
  return std::max(limit - std::min(limit, total), kLeastStepBytes);
}

// Returns what the remaining clients take.
uint64_t ClientEviction::evict_down_to(uint64_t limit, size_t (*bytes_of)(const Session&)) {
  uint64_t total = 0;
  std::vector<Session*> candidates;
  const auto add = [&](Session& session) {
    if (!is_client(session) || session.state() == SessionState::kClosed) return;
    const size_t bytes = bytes_of(session);
    total += bytes;
    if (!session.settings.no_evict && bytes > 0) candidates.push_back(&session);
  };
  for (const auto& [id, session] : sessions_) add(*session);
  cluster_->routing().for_each_remote_session(add);
  if (total <= limit) return total;
  std::sort(candidates.begin(), candidates.end(),
            [&](const Session* a, const Session* b) { return bytes_of(*a) > bytes_of(*b); });
  for (Session* session : candidates) {
    total -= bytes_of(*session);
    session->close_now();
    ++statistics_.evicted_clients;
    if (total <= limit) break;
  }
  return total;
}

}  // namespace kvorum::server
