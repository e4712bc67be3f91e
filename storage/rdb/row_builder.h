// Makes rows (row.h) of the elements of a collection that Redis has written. One thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "storage/values/row.h"
#include "storage/values/value_type.h"

namespace kvorum::storage {

class RowBuilder {
 public:
  // `max_bytes`: of all rows, never more than 4 GiB. `with_expiry`: in a hash, the time when it
  // expires is behind each value, or 0.
  RowBuilder(ValueType type, uint64_t max_bytes, bool with_expiry = false);

  // The next element: of a hash, names and values in turn, of a sorted set, names and scores.
  // After false, wrong() says why this cannot be.
  [[nodiscard]] bool add(std::string_view element);
  [[nodiscard]] bool add_row(const Row& row);
  // To be called once, after the last. False also if a name is there twice, which Redis refuses
  // too: which of the two was meant, nobody can say.
  [[nodiscard]] bool finish();
  [[nodiscard]] std::string_view wrong() const { return wrong_; }

  [[nodiscard]] std::string take_rows() { return std::move(rows_); }

 private:
  bool refuse(std::string_view why) {
    wrong_ = why;
    return false;
  }
  [[nodiscard]] std::string_view name_at(uint32_t offset) const;
  [[nodiscard]] bool has_duplicates() const;

  const RowTail tail_;
  const bool unique_;
  const uint64_t max_bytes_;
  const size_t elements_per_row_;
  std::array<std::string, 2> held_;  // until the row is complete
  size_t held_count_ = 0;
  std::string rows_;
  uint64_t row_count_ = 0;
  std::string_view wrong_;
};

// A score as Redis prints it. False if it is none.
[[nodiscard]] bool parse_score(std::string_view text, double& score);

}  // namespace kvorum::storage
