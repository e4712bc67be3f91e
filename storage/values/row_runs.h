// Reads a value that has rows, some of them at a time, so that its size does not matter. Thread: as
// ByteRange.
#pragma once

#include <string>
#include <string_view>

#include "storage/disk/byte_range.h"
#include "storage/values/type_table.h"

namespace kvorum::storage {

// Reads in pieces: a ByteSource keeps its last reads, so one long read would be in memory twice.
void append_range(ByteRange range, std::string& out);
// Takes whole rows from the front, about two pages of them. None if the source fails.
ByteRange take_some_rows(ByteRange& rows, ValueType type);

class RowRuns {
 public:
  // `rows` is a whole value, or with `are_later` what follows its first rows. Rows from a file are
  // checked. REQUIRES: rows in memory are well-formed.
  RowRuns(ValueType type, ByteRange rows, bool are_later = false)
      : type_(type), rest_(rows), are_later_(are_later) {}

  // Valid until the next call. Empty at the end or on failure. A malformed row fails the source.
  // Rows in memory are one run.
  [[nodiscard]] std::string_view next();

 private:
  const ValueType type_;
  ByteRange rest_;
  bool are_later_;
  std::string run_;
};

}  // namespace kvorum::storage
