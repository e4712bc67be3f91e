// Values of every type to start from: chance alone would hardly build a stream with a pending
// entry.
#pragma once

#include <cstddef>
#include <string>

#include "storage/values/value_type.h"
#include "tests/fuzz/input.h"

namespace kvorum::fuzz {

storage::ValueType any_type(Input& input);
// As an effect has it. In a hash every other field expires; a stream has a group "value" with a
// consumer "value". REQUIRES: elements > 0.
std::string sample_value(storage::ValueType type, size_t elements);
// For RESTORE: perhaps damaged, but with the right checksum.
std::string sample_dump(Input& input);

}  // namespace kvorum::fuzz
