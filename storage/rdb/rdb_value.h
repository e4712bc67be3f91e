// Reads and writes the value of a key in Redis's format: what is in its files, and in what DUMP
// answers. Every form of Redis 2.x to 8.10 and Valkey 7.2 to 9.2 is read; the oldest form that
// loses nothing is written. Pure but for the input, any thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "storage/rdb/rdb_format.h"
#include "storage/rdb/rdb_input.h"
#include "storage/values/elements.h"
#include "storage/values/value_type.h"

namespace kvorum::storage {

struct RdbValue {
  // See Entry::raw().
  [[nodiscard]] bool has_outgrown_packing() const {
    return !packed && is_built_in(type) && type != ValueType::kString && type != ValueType::kList;
  }

  ValueType type = ValueType::kString;
  // The string, or the collection's rows (row.h), which may be none: such a key is as good as
  // absent. Those of a sorted set are in no order. Other types are as in a snapshot.
  std::string bytes;
  // Redis 7.0 would hold the collection in one piece, as it does with small ones (OBJECT ENCODING).
  bool packed = false;
  bool lost_digits = false;  // a number in a document was rounded to a double
  // Not empty: what it is, and why it cannot be had here: "an array". It was only skipped.
  std::string unsupported;
};

// Lists of field names that the hashes of a file refer to by number; each as the rows of a set.
using RdbFieldNames = std::map<uint64_t, std::string>;
// Takes what is behind RdbMark::kFieldNames.
[[nodiscard]] bool take_field_names(RdbInput& input, RdbFieldNames& names);

// Takes the value that is behind a type. False: damaged, or larger than `max_bytes`, or of a type
// that nobody knew when this was written and that therefore cannot even be skipped; the input's
// status says which. `note`: the kRdbNoteFact before the key, if any.
[[nodiscard]] bool take_value(RdbInput& input, uint8_t type, RdbDialect dialect, uint64_t max_bytes,
                              RdbValue& value, const RdbFieldNames& names = {},
                              std::string_view note = {});

// The oldest type that holds such a value, element by element. REQUIRES: is_built_in(type).
[[nodiscard]] RdbType plain_type(ValueType type);
// Append a type and a value of it.
void append_string_value(std::string_view text, std::string& out);
// REQUIRES: there are elements.
void append_collection_value(ValueType type, const Elements& elements, std::string& out);

}  // namespace kvorum::storage
