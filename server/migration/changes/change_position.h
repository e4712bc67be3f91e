// A place in the change stream, and its text. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "storage/disk/types.h"

namespace kvorum::server {

// After a record of the log. The stamp tells it from a record of another history in that place.
struct ChangePosition {
  uint32_t cluster = 0;
  storage::Position record;  // term 0: whichever is there
  storage::Hlc stamp{0};
  // Not 0: inside that record, after so many bytes of its parts (large_record.h).
  uint64_t inside = 0;

  // The last record that it has passed whole.
  [[nodiscard]] storage::Lsn passed() const {
    return inside == 0 ? record.lsn : record.lsn.previous();
  }
  bool operator==(const ChangePosition&) const = default;
};

// Before a step of a snapshot that one node gives out.
struct SnapshotPosition {
  uint64_t reader = 0;
  uint64_t step = 0;
};

[[nodiscard]] std::string text_of(const ChangePosition& position);
[[nodiscard]] std::string text_of(const SnapshotPosition& position);
[[nodiscard]] std::optional<ChangePosition> parse_change_position(std::string_view text);
[[nodiscard]] std::optional<SnapshotPosition> parse_snapshot_position(std::string_view text);

}  // namespace kvorum::server
