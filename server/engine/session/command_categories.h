// The ACL categories of commands. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "server/engine/session/command.h"

namespace kvorum::server {

// EVAL, SCRIPT, ACL SETUSER and their like have kWrite or kReadOnly for routing. These are the
// flags without those that Redis does not show for them.
uint64_t shown_flags(const Command& command);

// Every ACL category, in Redis' order.
std::span<const std::string_view> all_categories();
// Those of a command: what its flags say, and its group's or its own.
std::vector<std::string_view> categories(const Command& command);
// Any case; false for a category that does not exist.
bool has_category(const Command& command, std::string_view category);

}  // namespace kvorum::server
