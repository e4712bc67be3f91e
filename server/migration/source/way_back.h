// The way back after a switch: REPLICAOF with a server that was this cluster's replica and has been
// promoted. The cluster keeps its data, and follows from the promotion on. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/engine/node.h"
#include "server/migration/source/source_probe.h"

namespace kvorum::server {

class WayBack {
 public:
  explicit WayBack(Node& node) : node_(node) {}

  // The server's INFO replication; empty if it has not answered. nullopt: it is being asked, so
  // call again once asking() is false.
  [[nodiscard]] std::optional<std::string> ask(const std::string& address);
  [[nodiscard]] bool asking() const { return probe_.has_value() && !probe_->over(); }
  // Drops an answer that nobody has fetched.
  void tick();

 private:
  Node& node_;
  std::optional<SourceProbe> probe_;
  std::string address_;
  int64_t asked_us_ = 0;  // monotonic
};

}  // namespace kvorum::server
