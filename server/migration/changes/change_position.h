// A position in the change stream (CHANGES), and its text form. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "storage/disk/types.h"

namespace kvorum::server {

// The position after a record. The stamp tells apart records of different histories at one lsn.
struct ChangePosition {
  uint32_t cluster = 0;
  storage::Position record;  // term 0 matches any record at that lsn
  storage::Hlc stamp{0};
  // Not 0: inside that record, after so many bytes of its parts (large_record.h).
  uint64_t inside = 0;

  // The last record that lies wholly before this position.
  [[nodiscard]] storage::Lsn passed() const {
    return inside == 0 ? record.lsn : record.lsn.previous();
  }
  bool operator==(const ChangePosition&) const = default;
};

// The position before a step of a snapshot. Valid only at the node that serves the snapshot.
struct SnapshotPosition {
  uint64_t reader = 0;
  uint64_t step = 0;
};

[[nodiscard]] std::string text_of(const ChangePosition& position);
[[nodiscard]] std::string text_of(const SnapshotPosition& position);
[[nodiscard]] std::optional<ChangePosition> parse_change_position(std::string_view text);
[[nodiscard]] std::optional<SnapshotPosition> parse_snapshot_position(std::string_view text);

}  // namespace kvorum::server
