// The ACL categories of commands. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "server/engine/command/command.h"

namespace kvorum::server {

// EVAL, SCRIPT, ACL SETUSER and their like have kWrite or kReadOnly for routing. These are the
// flags without those that Redis does not show for them.
uint64_t shown_flags(const Command& command);

// Every ACL category, in Redis' order.
std::span<const std::string_view> all_categories();
// The categories that the command's flags imply, plus those of its group or its own.
std::vector<std::string_view> categories(const Command& command);
// Case-insensitive; false for an unknown category.
bool has_category(const Command& command, std::string_view category);

}  // namespace kvorum::server
