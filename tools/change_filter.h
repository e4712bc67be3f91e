// Chooses records by lsn or time, and their changes by key, database and kind. Pure, any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "storage/keyspace/effect.h"
#include "storage/log/record.h"
#include "storage/restore/point.h"

namespace kvorum::tools {

// A part of a log. Both ends are included, and either may be open.
struct LogWindow {
  storage::Point since, until;

  [[nodiscard]] bool is_everything() const;
  // True if a run of records with these lowest and highest lsns and times may have one inside.
  [[nodiscard]] bool overlaps(storage::Lsn first, storage::Lsn last, uint64_t min_ms,
                              uint64_t max_ms) const;
  [[nodiscard]] bool contains(const storage::RecordHeader& record) const {
    return overlaps(record.lsn, record.lsn, record.unix_ms(), record.unix_ms());
  }
};

// Matches only in the clients' databases.
struct KeyFilter {
  std::vector<std::string> patterns;  // as for SCAN; one has to match. Empty: all keys
  std::optional<int> database;

  [[nodiscard]] bool is_everything() const { return patterns.empty() && !database.has_value(); }
  [[nodiscard]] bool matches_database(int number) const;
  [[nodiscard]] bool matches(int number, std::string_view key) const;
};

struct ChangeFilter {
  LogWindow window;
  KeyFilter keys;
  std::vector<std::string> kinds;  // as effect_name() has them. Empty: all

  [[nodiscard]] bool is_everything() const {
    return window.is_everything() && keys.is_everything() && kinds.empty();
  }
  // By `keys` and `kinds`. A flush or a swap matches every pattern, as it changes keys that it does
  // not name. A change of search indexes matches if there is no pattern.
  [[nodiscard]] bool matches(const storage::Effect& effect) const;
};

// Appends the kinds of a list with commas. kInvalidArgument names those that exist.
[[nodiscard]] absl::Status parse_change_kinds(std::string_view list,
                                              std::vector<std::string>& kinds);

}  // namespace kvorum::tools
