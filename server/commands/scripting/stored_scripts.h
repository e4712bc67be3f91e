// Reads the keys of storage/keyspace/script_keys.h. Belongs to the loop.
#pragma once

#include <optional>
#include <string_view>

#include "server/engine/keys/key_access.h"
#include "storage/keyspace/script_keys.h"

namespace kvorum::server {

// The body of a script of SCRIPT LOAD, valid until kScriptsKey changes. Does not make the reply
// wait for the commit of that key: see KeyAccess::depend_on_system_key().
[[nodiscard]] std::optional<std::string_view> stored_script(const storage::Keyspace& keyspace,
                                                            std::string_view sha);

}  // namespace kvorum::server
