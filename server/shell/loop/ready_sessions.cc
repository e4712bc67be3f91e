#include "server/shell/loop/ready_sessions.h"

#include <algorithm>

#include "server/engine/node.h"
#include "server/shell/loop/connection.h"

namespace kvorum::server {
namespace {

// Evicted clients' input already counts as free, so close them before serving the next client.
void close_evicted(Node& node) {
  std::vector<Connection*> evicted;
  for (const auto& [id, session] : node.sessions()) {
    if (session->state() == SessionState::kClosed) evicted.push_back(&Connection::of(*session));
  }
  for (Connection* each : evicted) each->close();
}

}  // namespace

void ReadySessions::forget(Session& session) {
  std::erase(waiting_, &session);
  std::ranges::replace(serving_, &session, static_cast<Session*>(nullptr));
}

void ReadySessions::serve(Node& node) {
  while (!waiting_.empty()) {
    std::swap(serving_, waiting_);
    node.refresh_clock();
    for (const Session* session : serving_) {
      if (session == nullptr) continue;
      const uint64_t evicted = node.statistics().evicted_clients;
      Connection::of(*session).handle_ready();
      if (node.statistics().evicted_clients != evicted) close_evicted(node);
    }
    serving_.clear();
  }
}

}  // namespace kvorum::server
