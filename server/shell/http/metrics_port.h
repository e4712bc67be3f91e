// The HTTP port of metrics, health checks and the status page. Loop thread only.
#pragma once

#include <uv.h>

#include "absl/status/status.h"
#include "server/engine/node.h"

namespace kvorum::server {

class MetricsPort {
 public:
  // Both outlive it.
  MetricsPort(uv_loop_t*, Node&) {}

  // Listens, if the options name a port.
  absl::Status open() { return absl::OkStatus(); }
  // Every few milliseconds.
  void tick() {}
  // The loop has to turn once more before this object is destroyed.
  void close() {}
};

}  // namespace kvorum::server
