// Changes keys of the system database for a command. Belongs to the loop.
#pragma once

#include <string_view>

#include "server/engine/command/command.h"
#include "server/engine/keys/key_access.h"

namespace kvorum::server {

void put_system_field(CommandContext& context, std::string_view key, std::string_view name,
                      std::string_view value);
void take_system_field(KeyAccess& keys, std::string_view key, std::string_view name);
void set_system_key(KeyAccess& keys, std::string_view key, std::string_view value);
void delete_system_key(KeyAccess& keys, std::string_view key);

}  // namespace kvorum::server
