#include "server/shell/loop/client_upkeep.h"

#include "server/engine/client_memory.h"
#include "server/engine/node.h"
#include "server/shell/loop/connection.h"

namespace kvorum::server {

namespace {

constexpr int64_t kIdleCheckIntervalUs = 1'000'000;
constexpr int64_t kClientMemoryIntervalUs = 100'000;
// A client that has been silent for so long keeps no buffers.
constexpr int64_t kIdleMemoryUs = 5'000'000;
// How long a connection beyond maxclients may take to say HELLO before it is refused.
constexpr int64_t kUnprovenUs = 1'000'000;

void limit_client_memory(Node& node) {
  for (const auto& [id, session] : node.sessions()) {
    auto* connection = &Connection::of(*session);
    connection->release_memory();  // so that no client is closed for an empty buffer
    connection->update_figures();
  }
  node.client_eviction().evict();
}

void look_at_idle_clients(Node& node, int64_t now_us) {
  const int64_t timeout_us = node.options().values().timeout_s * 1'000'000;
  for (const auto& [id, session] : node.sessions()) {
    auto* connection = &Connection::of(*session);
    connection->look_after_input();
    connection->update_figures();
    if (connection->standing() == Standing::kUnproven &&
        session->activity.created_us < now_us - kUnprovenUs) {
      connection->refuse_unproven();
    } else if (timeout_us > 0 && connection->idle_since(now_us - timeout_us)) {
      session->close_now();
    } else if (session->activity.last_interaction_us < now_us - kIdleMemoryUs) {
      connection->release_memory();
    }
  }
}

}  // namespace

void ClientUpkeep::end_turn(Node& node) {
  if (!node.heap_room().has_grown_tight()) return;
  limit_client_memory(node);
  node.heap_room().make(0);
}

bool ClientUpkeep::tick(Node& node, int64_t now_us) {
  if (node.options().values().maxmemory_clients != 0 &&
      now_us - last_memory_check_us_ >= kClientMemoryIntervalUs) {
    last_memory_check_us_ = now_us;
    limit_client_memory(node);
  }
  if (now_us - last_idle_check_us_ < kIdleCheckIntervalUs) return false;
  last_idle_check_us_ = now_us;
  look_at_idle_clients(node, now_us);
  return true;
}

}  // namespace kvorum::server
