// How a number is spelled that a script passes to a command: with 17 digits, as up to Redis 7.0, or
// in the shortest form. The text may be a stored key or member, so the choice is kept with the
// data. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string_view>

#include "server/engine/keys/number_spelling.h"

namespace kvorum::storage {
struct RdbFacts;
}  // namespace kvorum::storage

namespace kvorum::server {

class Node;

// For a leader that wants to raise the version. False: it cannot write the key now.
[[nodiscard]] bool keep_script_numbers(Node& node, uint32_t wanted_version);
// The spelling of a dump's data: the one that it names, or else that of the server that wrote it.
[[nodiscard]] std::string_view script_numbers_of(const storage::RdbFacts& dump);

}  // namespace kvorum::server
