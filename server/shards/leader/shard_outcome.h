// The result of a SHARD command that waits for other shards. Its work fills it in, and the waiting
// client's session reads it. Belongs to the loop.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kvorum::server {

struct ShardOutcome {
  using Row = std::vector<std::pair<std::string_view, std::string>>;  // names and values

  // Only the first call counts.
  void end(std::string with_error = {}) {
    if (!std::exchange(ended, true)) error = std::move(with_error);
  }

  bool ended = false;
  std::string error;      // empty: none
  std::vector<Row> rows;  // one for each move or backup
};

}  // namespace kvorum::server
