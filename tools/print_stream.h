// What an effect does to a stream, for people. Pure.
#pragma once

#include <string>

#include "storage/keyspace/effect.h"

namespace kvorum::tools {

// The first rows of a set, or the first steps of a change. REQUIRES: it decodes, and is of a
// stream.
[[nodiscard]] std::string describe_stream(const storage::Effect& effect);

}  // namespace kvorum::tools
