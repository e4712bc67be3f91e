// Which spelling of scripts' numbers a keyspace has. See server/engine/script_numbers.h for what
// that means, and for who may change it. Belongs to the keyspace's thread.
#pragma once

#include <cstdint>
#include <string_view>

namespace kvorum::storage {
class Keyspace;
}  // namespace kvorum::storage

namespace kvorum::server {

struct TaskContext;

// The option and the key of the system database have this name, and the same values.
inline constexpr std::string_view kScriptNumbers = "script-numbers";
inline constexpr std::string_view kSeventeenDigits = "17-digits", kShortestNumbers = "shortest";

// The spelling in force. Without the key it follows from the format version, so a leader stores
// it before the version rises.
[[nodiscard]] std::string_view script_numbers(const TaskContext& task);
// What `auto` gives in this format version.
[[nodiscard]] std::string_view automatic_script_numbers(const storage::Keyspace& keyspace,
                                                        uint32_t version);

}  // namespace kvorum::server
