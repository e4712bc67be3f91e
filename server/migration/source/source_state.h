// What the log says of the source. It is one key of the system database
// (docs/internals/wal-format.md), so it changes in the same record as the data. Belongs to the
// loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/engine/node.h"

namespace kvorum::server {

struct SourceState {
  SourcePhase phase = SourcePhase::kLoading;  // kNone: following has ended
  std::string address;
  // The source's replication id and offset that the data matches. Until there is a copy the id is
  // "?", as in PSYNC.
  std::string id = "?";
  int64_t offset = 0;
  int64_t last_write_offset = 0;  // after this offset only PINGs and messages have come
  std::string id_address = {};    // where that id was last heard; differs after a failover
  int database = 0;               // selected by the source's commands at `offset`
  storage::Lsn ended_at{0};       // the record that has ended following
};

// nullopt: the cluster has never had a source.
[[nodiscard]] std::optional<SourceState> parse_source_state(std::string_view text);
// Adds the state to the open record, or opens one.
void save_source_state(Node& node, const SourceState& state);

}  // namespace kvorum::server
