// The spelling of scripts' numbers for a tool, which has a keyspace but no node's options. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

// What CONFIG SET has stored, or else what `auto` gives in this format version.
[[nodiscard]] std::string_view stored_script_numbers(const storage::Keyspace& keyspace,
                                                     uint32_t version);

}  // namespace kvorum::server
