// The HTTP port of metrics, health checks and the status page: the side of it that belongs to the
// node's loop. Without the option metrics-port it only logs what FailureWatch finds.
#pragma once

#include <uv.h>

#include <cstddef>
#include <memory>

#include "absl/status/status.h"
#include "server/engine/node.h"
#include "server/shell/http/failure_watch.h"

namespace kvorum::server {

class MetricsSite;
class NodeWatch;

class MetricsPort {
 public:
  // `loop` and `node` must outlive this object.
  // `stand_in_clock`: see MetricsSite::add_loop_thread().
  MetricsPort(uv_loop_t* loop, Node& node, clockid_t stand_in_clock);
  ~MetricsPort();

  // The most file descriptors that the HTTP server needs.
  static size_t open_files(const Options& options);

  // Listens, if the options name a port.
  absl::Status open();
  // Call every few milliseconds.
  void tick();
  // Call after the node's end_turn().
  void end_turn();
  // After close(), the event loop must run once more before this object is destroyed.
  void close();

 private:
  void publish_sample();

  uv_loop_t* loop_;
  Node& node_;
  const clockid_t stand_in_clock_;
  FailureWatch failures_;
  uv_async_t sample_wanted_;
  std::unique_ptr<NodeWatch> watch_;
  std::unique_ptr<MetricsSite> site_;  // null: not open
};

}  // namespace kvorum::server
