// Changes keys of the system database for a command. Belongs to the loop.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "server/engine/command/command.h"
#include "server/engine/keys/key_access.h"

namespace kvorum::server {

void put_system_field(CommandContext& context, std::string_view key, std::string_view name,
                      std::string_view value);
void take_system_field(KeyAccess& keys, std::string_view key, std::string_view name);
// These are for a sorted set whose scores are all 0. They do nothing without members.
// REQUIRES: the set lacks, or has, each of the members, and they come once.
void put_system_members(CommandContext& context, std::string_view key,
                        std::span<const std::string> members);
void take_system_members(KeyAccess& keys, std::string_view key,
                         std::span<const std::string> members);
void take_system_members(KeyAccess& keys, std::string_view key, uint64_t rank, uint64_t count);
void set_system_key(KeyAccess& keys, std::string_view key, std::string_view value);
void delete_system_key(KeyAccess& keys, std::string_view key);

}  // namespace kvorum::server
