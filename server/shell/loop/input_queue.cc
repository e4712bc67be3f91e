#include "server/shell/loop/input_queue.h"

#include <algorithm>
#include <string_view>

#include "server/engine/keys/key_prefetch.h"
#include "server/shell/loop/connection.h"
#include "server/shell/loop/pipeline_prefetch.h"

namespace kvorum::server {

namespace {

// How long one turn executes client input. A single command may take longer.
constexpr int64_t kLongTurnUs = 10'000;
// Commands run faster without system calls between them, so replies leave in groups. But clients
// and I/O threads have nothing to do until then, so a group ends after this time.
constexpr int64_t kGroupUs = 100;

}  // namespace

InputQueue::InputQueue(uv_loop_t* loop, Node& node, IoThreads& threads)
    : node_(node), threads_(threads) {
  uv_idle_init(loop, &turning_);
}

void InputQueue::close() { uv_close(reinterpret_cast<uv_handle_t*>(&turning_), nullptr); }

void InputQueue::tick() {
  for (ReplySender* sender : deferred_) sender->stop_deferring();
  deferred_.clear();
  tick_wanted_ = false;
}

void InputQueue::forget(Connection& connection) {
  std::erase(deferred_, &connection.sender());
  std::ranges::replace(queue_, &connection, static_cast<Connection*>(nullptr));
}

void InputQueue::prepare() {
  node_.refresh_clock();
  threads_.hang_ups().look();
}

bool InputQueue::turn_is_long() {
  const int64_t now_us = node_.clock().monotonic_us();
  if (turn_input_us_ == 0) turn_input_us_ = now_us;
  return now_us - turn_input_us_ >= kLongTurnUs;
}

void InputQueue::serve() {
  const size_t clients = queue_.size();
  size_t served = 0, prefetched = clients == 1 ? 1 : 0;
  while (served < clients) {
    prepare();
    if (turn_is_long()) break;
    const size_t first = served;
    const int64_t end_us = node_.clock().monotonic_us() + kGroupUs;
    for (; served < clients && node_.clock().monotonic_us() < end_us; ++served) {
      // The keys of the next connection are on their way while this one's commands run.
      while (prefetched < std::min(served + 2, clients)) prefetched = prefetch_from(prefetched);
      if (queue_[served] != nullptr) queue_[served]->execute_queued();
    }
    for (size_t i = first; i < served; ++i) {
      if (queue_[i] != nullptr) queue_[i]->finish_queued(clients);
    }
    if (served < clients) threads_.post();
  }
  queue_.erase(queue_.begin(), queue_.begin() + static_cast<ptrdiff_t>(served));
}

// Prefetches one batch of keys, and returns the first connection that has none in it.
size_t InputQueue::prefetch_from(size_t first) {
  KeyBatch batch;
  size_t next = first;
  const Session* session = nullptr;
  for (; next < queue_.size(); ++next) {
    Connection* connection = queue_[next];
    if (connection == nullptr) continue;
    if (!batch.accepts(connection->session().database)) break;
    session = &connection->session();
    batch.added(session->database, connection->next_keys(batch.room()));
  }
  if (!batch.keys().empty()) prefetch_keys(node_, *session, batch.keys());
  threads_.count_prefetch(batch.keys().size());
  return next;
}

// This input already belongs to the next turn, at whose end its gated replies leave. So that turn
// has to begin at once.
void InputQueue::end_turn() {
  turn_input_us_ = 0;
  if (queue_.empty()) {
    uv_idle_stop(&turning_);
    return;
  }
  uv_idle_start(&turning_, [](uv_idle_t*) {});
  serve();
}

}  // namespace kvorum::server
