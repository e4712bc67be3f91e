// A change of a stream: steps that put and take its rows (stream_rows.h), made one after the other.
// Pure functions, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "storage/types/stream/stream_rows.h"

namespace kvorum::storage {

struct StreamStep {
  enum class Kind : uint8_t {
    kPut = 1,        // a row, in the place of the one with its name
    kTake = 2,       // a name
    kTakeRange = 3,  // two names of one part: these rows and those between them
  };
  Kind kind = Kind::kPut;
  Row row;                     // of a take only the (first) name
  std::string_view bytes;      // of the row
  std::string_view last_name;  // of both kinds of take
};

// Each appends one step. The head cannot be taken. Of the indexes only a range of kOwned can, which
// takes those pending entries.
template <typename Part>
void append_put_step(const Part& part, std::string& change) {
  change += static_cast<char>(StreamStep::Kind::kPut);
  append_stream_row(part, change);
}
void append_take_step(std::string_view name, std::string& change);
void append_take_range_step(std::string_view first, std::string_view last, std::string& change);

// Takes a step from the front of `change`. False if it is none; a row that is put is not looked
// into.
[[nodiscard]] bool take_stream_step(std::string_view& change, StreamStep& step);
// False unless the bytes are one step or more, with well-formed rows.
[[nodiscard]] bool is_stream_change(std::string_view change);

}  // namespace kvorum::storage
