// The key of kSystemDatabase that holds the users. Its name and contents are part of the formats on
// disk.
#pragma once

#include <string_view>

#include "storage/keyspace/effect.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::storage {

// A hash from each user's name to an 8-byte id followed by its ACL rules, with hashed passwords.
inline constexpr std::string_view kUsersKey = "users";

// The hash of the cluster's requirepass (server/engine/access/cluster_password.h).
inline constexpr std::string_view kPasswordKey = "password";

// What edits of files have brought, as digests (server/cluster/settings/edit_history.h).
inline constexpr std::string_view kEditsKey = "edits";

// Exists while the default user has a password that was copied from another shard.
inline constexpr std::string_view kCopiedPasswordKey = "copied-password";

// Which rules the users of a shard have had (server/shards/exchange/user_history.h).
inline constexpr std::string_view kUserHistoriesKey = "shards-users";

// Null if there are none.
[[nodiscard]] inline const Entry* find_users(const Keyspace& keyspace) {
  const Entry* entry = keyspace.find(kSystemDatabase, kUsersKey);
  return entry != nullptr && entry->type() == ValueType::kHash ? entry : nullptr;
}

}  // namespace kvorum::storage
