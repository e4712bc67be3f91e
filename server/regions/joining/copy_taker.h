// The joiner's side of its link to the primary: logs the copy as ordinary effects. If the link or
// the leader is lost, the next copy begins from nothing. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "server/engine/node.h"
#include "server/regions/state/ledger.h"
#include "server/regions/transport/link_messages.h"
#include "server/regions/transport/region_connections.h"

namespace kvorum::server {

class CopyTaker {
 public:
  // `name`: by which this region has asked.
  CopyTaker(Node& node, Ledger& ledger, RegionChannel& channel, std::string name);

  // False: the sender does not keep to the window.
  [[nodiscard]] bool add(const link::CopyPart& part);
  void add(link::CopyEnd end) { end_ = std::move(end); }
  [[nodiscard]] bool has_work() const { return !parts_.empty() || end_.has_value(); }
  // Makes one record. After the last one the ledger's stage is kCatchingUp. Returns why the link
  // has to end, if it has.
  [[nodiscard]] std::optional<link::Refusal> step();

 private:
  void clear_data();
  [[nodiscard]] bool apply(std::string_view effects);
  [[nodiscard]] bool finish(link::CopyEnd end);

  Node& node_;
  Ledger& ledger_;
  RegionChannel& channel_;
  const std::string name_;
  std::deque<std::string> parts_;
  std::optional<link::CopyEnd> end_;
  uint64_t waiting_bytes_ = 0, taken_bytes_ = 0;
  bool begun_ = false;
};

}  // namespace kvorum::server
