// The joining region's side of a join: logs the *copy*, the primary region's data, as ordinary
// effects. If the connection or the leader is lost, the copy starts over. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "server/links/leader_connections.h"
#include "server/regions/state/ledger.h"
#include "server/regions/transport/link_messages.h"

namespace kvorum::server {

class Node;

class CopyTaker {
 public:
  // `name`: the name under which this region has asked to join.
  CopyTaker(Node& node, Ledger& ledger, LinkChannel& channel, std::string name);

  // False: the sender has exceeded the flow-control window.
  [[nodiscard]] bool add(const link::CopyPart& part);
  void add(link::CopyEnd end) { end_ = std::move(end); }
  [[nodiscard]] bool has_work() const { return !parts_.empty() || end_.has_value(); }
  // Logs one part of the copy, or its end, which sets the ledger's stage to kCatchingUp. Returns a
  // refusal if the connection must be closed.
  [[nodiscard]] std::optional<link::Refusal> step();

 private:
  void clear_data();
  [[nodiscard]] bool apply(std::string_view effects);
  [[nodiscard]] bool finish(link::CopyEnd end);

  Node& node_;
  TaskContext& task_;
  Ledger& ledger_;
  LinkChannel& channel_;
  const std::string name_;
  std::deque<std::string> parts_;
  std::optional<link::CopyEnd> end_;
  uint64_t waiting_bytes_ = 0, taken_bytes_ = 0;
  bool begun_ = false;
};

}  // namespace kvorum::server
