#include "server/engine/client_memory.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/engine/host/memory_budget.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/options/memory_limit.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/session/session_kind.h"

namespace kvorum::server {
namespace {

size_t own_bytes_without_input(const Session& session) {
  return (session.waits_for == nullptr ? 0 : session.waits_for->bytes) + session.multi.bytes +
         session.forwarding.bytes + session.forwarding.held_output_bytes +
         session.output.own_memory() + session.connection.transport_bytes + session.name.size() +
         session.library_name.size() + session.library_version.size() +
         session.tracked_prefix_bytes +
         bytes_of_listed_names(session.watches.size() + session.subscriptions.size(),
                               session.watches.name_bytes() + session.subscriptions.name_bytes());
}

size_t own_bytes(const Session& session) {
  return session.connection.query_buffer_bytes + session.connection.query_buffer_free_bytes +
         own_bytes_without_input(session);
}

// True at most once a second: a client can connect and be evicted again and again.
bool passes_log_rate_limit(int64_t& next_log_us, int64_t now_us) {
  constexpr int64_t kLogIntervalUs = 1'000'000;
  if (now_us < next_log_us) return false;
  next_log_us = now_us + kLogIntervalUs;
  return true;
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
  return own_bytes(session) + session.output.shared_bytes();
}

SessionBuffers sum_buffers(const Sessions& sessions, const SharedOutput& shared) {
  SessionBuffers sums = {.client_bytes = shared.bytes()};
  for (const auto& [id, session] : sessions) {
    const size_t bytes = own_bytes(*session);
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
  const Options& options = task_.options;
  const uint64_t limit = limit_of_client_buffers(options);
  if (limit == 0) return;
  // The limits of data, clients and other buffers add up to more than there is.
  if (!MemoryBudget::is_notable(evict_down_to(limit, own_bytes), options)) return;
  const uint64_t reserve = usable_memory(options) - heap_marks(options).full_bytes;
  if (!task_.heap_room.make(0, reserve))
    evict_down_to(MemoryBudget::notable_bytes(options), own_bytes);
}

uint64_t ClientEviction::evict_for_output() {
  // Each call looks at all clients, so they must not come after every reply.
  constexpr uint64_t kLeastStepBytes = 64 << 10;
  const uint64_t limit = limit_of_client_buffers(task_.options);
  if (limit == 0) return UINT64_MAX;
  const uint64_t total = evict_down_to(limit, own_bytes_without_input);
  // Long replies come and go faster than the allocator gives back their pages.
  if (MemoryBudget::is_notable(total, task_.options))
    task_.host.release_free_memory(/*may_wait=*/false);
  // A buffer may take twice what it holds.
  return std::max((limit - std::min(limit, total)) / 2, kLeastStepBytes);
}

void ClientEviction::for_each_client(absl::FunctionRef<void(Session&)> visit) {
  for (const auto& [id, session] : sessions_) {
    if (is_client(*session)) visit(*session);
  }
  task_.cluster->routing().for_each_remote_session(visit);
}

// A closed session lives until the end of the turn, and its output need not.
void ClientEviction::free_spare_output() {
  for_each_client([this](Session& session) {
    if (session.output.has_unsealed()) return;
    const bool discards = session.state() == SessionState::kClosed && !gates_.writes_to(session);
    discards ? session.output.discard() : session.output.free_spare_room();
  });
}

// Returns what the remaining clients take.
uint64_t ClientEviction::evict_down_to(uint64_t limit, BytesOf own_bytes_of) {
  uint64_t total = gates_.shared().bytes();
  bool all_fit_alone = true;
  for_each_client([&](Session& session) {
    const size_t own = own_bytes_of(session);
    total += own;
    all_fit_alone &= own + session.output.shared_bytes() <= limit;
  });
  // Spare room goes early: near the limit, each few replies would cause a look at all clients.
  if (total <= limit / 2 && all_fit_alone) return total;
  free_spare_output();
  return close_largest(limit, own_bytes_of);
}

uint64_t ClientEviction::close_largest(uint64_t limit, BytesOf own_bytes_of) {
  uint64_t own = 0;
  // A session whose reply is being written keeps what it shares until the next call.
  uint64_t leaving = 0;
  const auto total = [&] { return own + gates_.shared().bytes(); };
  const auto close = [&](Session& session) {
    own -= own_bytes_of(session);
    session.close_now();
    ++task_.statistics.evicted_clients;
    if (!gates_.writes_to(session)) return session.output.discard();
    leaving += session.output.part_of_shared_bytes();
  };
  std::vector<std::pair<size_t, Session*>> candidates;
  for_each_client([&](Session& session) {
    if (session.state() == SessionState::kClosed) return;
    const size_t bytes = own_bytes_of(session);
    own += bytes;
    if (session.settings.no_evict) return;
    if (const size_t all = bytes + session.output.shared_bytes(); all > limit) {
      log_oversized_client(session, all);
      return close(session);
    }
    if (bytes > 0) candidates.emplace_back(bytes, &session);
  });
  if (total() <= limit + leaving) return total();
  // Closing one of many holders frees nothing, so each answers only for its part.
  for (auto& [bytes, session] : candidates) bytes += session->output.part_of_shared_bytes();
  std::ranges::stable_sort(candidates, std::greater(), [](const auto& each) { return each.first; });
  for (const auto& [bytes, session] : candidates) {
    if (total() <= limit + leaving) break;
    log_largest_client(*session, bytes, limit);
    close(*session);
  }
  return total();
}

void ClientEviction::log_oversized_client(const Session& session, size_t bytes) {
  if (!passes_log_rate_limit(next_oversized_log_us_, task_.clock.monotonic_us())) return;
  task_.host.log(LogLevel::kWarning,
                 base::concat("client id=", session.id, " addr=", session.connection.address,
                              " closed: its buffers alone take ", bytes,
                              " bytes, more than maxmemory-clients"));
}

void ClientEviction::log_largest_client(const Session& session, size_t bytes, uint64_t limit) {
  if (!passes_log_rate_limit(next_largest_log_us_, task_.clock.monotonic_us())) return;
  task_.host.log(LogLevel::kWarning,
                 base::concat("client id=", session.id, " addr=", session.connection.address,
                              " closed: it has the largest buffers (", bytes,
                              " bytes), and all clients together take more than ", limit,
                              " bytes. See maxmemory-clients"));
}

}  // namespace kvorum::server
