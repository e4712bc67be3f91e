// Finds the place in a log that belongs to a time of day. There may be several: if a clock was
// wrong for a while, the times in the log go back, and only the user knows which place is meant.
// Pure, any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/disk/types.h"

namespace kvorum::storage {

class MomentSearch {
 public:
  // Between two records: by their own times, `last` was made by that moment and `next` after it.
  struct Place {
    Lsn last{0};  // 0: even the oldest record is newer
    uint64_t last_ms = 0;
    Lsn next{0};  // 0: there is none
    uint64_t next_ms = 0;
  };
  static constexpr size_t kMostPlaces = 20;

  explicit MomentSearch(uint64_t unix_ms) : unix_ms_(unix_ms) {}

  // The next record, and the time of day that it says.
  void pass(Lsn lsn, uint64_t unix_ms);
  Lsn last() const { return at_.last; }  // record that was passed

  // In the order of the log, at least one; further ones than kMostPlaces are left out.
  std::vector<Place> places() const;
  // The place, if there is only one. Errors begin with `input`. kOutOfRange: it names the lsns to
  // choose from. kNotFound: the moment is before all records.
  [[nodiscard]] absl::StatusOr<Place> only_place(std::string_view input) const;

 private:
  const uint64_t unix_ms_;
  Place at_;  // after the last record passed
  std::vector<Place> places_;
};

}  // namespace kvorum::storage
