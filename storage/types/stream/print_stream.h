// What an effect does to a stream, for people. Pure.
#pragma once

#include <string>

#include "storage/keyspace/effect.h"

namespace kvorum::storage {

// The first rows of a set, or the first steps of a change. REQUIRES: it decodes, and is of a
// stream.
[[nodiscard]] std::string describe_stream(const Effect& effect);

}  // namespace kvorum::storage
