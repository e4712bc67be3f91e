// How a number is spelled that a script passes to a command: with 17 digits, as up to Redis 7.0, or
// in the shortest form. The text may be a stored key or member, so the choice is kept with the
// data. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string_view>

namespace kvorum::server {

class Node;
struct TaskContext;

// The option and the key of the system database have this name, and the same values.
inline constexpr std::string_view kScriptNumbers = "script-numbers";
inline constexpr std::string_view kSeventeenDigits = "17-digits", kShortestNumbers = "shortest";

// The spelling in force. Without the key it follows from the format version, so a leader stores
// it before the version rises.
[[nodiscard]] std::string_view script_numbers(const TaskContext& task);
// Whether it may change without the operator's word: no key can have been written with it.
[[nodiscard]] bool may_adopt_script_numbers(const TaskContext& task);
// For a leader that wants to raise the version. False: it cannot write the key now.
[[nodiscard]] bool keep_script_numbers(Node& node, uint32_t wanted_version);
// The spelling of data from this server, such as "Redis 7.0.15".
[[nodiscard]] std::string_view script_numbers_of(std::string_view server);

}  // namespace kvorum::server
