// The connections whose input waits to be executed. A turn of the loop first reads from all that
// are ready, so that their keys can be prefetched together. It executes for about 10 ms, and leaves
// the rest to the next turn: heartbeats and the log must not wait for everybody's input. Loop
// thread only.
#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <vector>

#include "server/engine/node.h"
#include "server/shell/net/threads/io_threads.h"

namespace kvorum::server {

class Connection;
class ReplySender;

class InputQueue {
 public:
  // All of these outlive the queue.
  InputQueue(uv_loop_t* loop, Node& node, IoThreads& threads);
  // The loop must run once more before it is closed.
  void close();

  // Connections get execute_queued() in the order in which they were added, then finish_queued().
  void add(Connection& connection) { queue_.push_back(&connection); }
  // The next tick() calls stop_deferring(), so that a stuck write does not delay earlier replies.
  void defer(ReplySender& sender) { deferred_.push_back(&sender); }
  // A deferred reply is one that its client may be waiting for.
  void want_tick() { tick_wanted_ = true; }
  bool tick_wanted() const { return tick_wanted_; }
  void tick();
  void forget(Connection& connection);

  // Reads the clock and looks for blocked clients that have left. Call it before executing input
  // that has arrived since the last call.
  void prepare();
  // True once this turn has used up its time for executing input.
  bool turn_is_long();
  // Executes queued input until the turn is long. Call it after the poll.
  void serve();
  // Begins the next turn with what is left.
  void end_turn();

 private:
  size_t prefetch_from(size_t first);

  Node& node_;
  IoThreads& threads_;
  uv_idle_t turning_;               // while it is active, the loop does not block
  std::vector<Connection*> queue_;  // null: closed since
  std::vector<ReplySender*> deferred_;
  bool tick_wanted_ = false;
  int64_t turn_input_us_ = 0;  // when the first input of this turn was executed; 0: not yet
};

}  // namespace kvorum::server
