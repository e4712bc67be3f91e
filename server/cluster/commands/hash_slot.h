// The hash slots of Redis Cluster. Clients are told of them; nothing here is stored by them. Pure
// functions.
#pragma once

#include <string_view>

#include "server/engine/session/command.h"

namespace kvorum::server {

inline constexpr int kHashSlots = 16384;

// Of the text between the first "{" and the next "}" if there is any, else of the whole key.
int hash_slot(std::string_view key);
// Of the command's first key; 0 if it has none.
int hash_slot(const Command& command, resp::Arguments arguments);

}  // namespace kvorum::server
