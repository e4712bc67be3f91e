// Which rules each user of a shard has had, so that shards can tell a newer state of a user from a
// different one. docs/internals/shard-protocol.md has the rules and the bytes. Pure, any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/options/settings.h"
#include "storage/regions/fields.h"

namespace kvorum::server {

struct UserHistory {
  // True if this is a later state of the same user, and not a different one.
  [[nodiscard]] bool continues(const UserHistory& earlier) const;
  bool operator==(const UserHistory&) const = default;

  uint64_t changed_ms = 0;  // Unix time, and rises with each change; 0: there was none
  // Of its last rules, the current ones last. An empty one: the user did not exist.
  std::vector<std::string> digests = {std::string()};
};

struct UserHistories {
  // A history without changes.
  [[nodiscard]] static UserHistories begin_with(const storage::RandomId& deployment,
                                                const SettingValues& rules);
  // Adds a change for each user whose `rules` are not the current ones.
  void note_changes(const SettingValues& rules, uint64_t now_ms);
  bool operator==(const UserHistories&) const = default;

  storage::RandomId deployment{};
  // Deleted users stay, or a shard that has missed the deletion would bring them back.
  std::map<std::string, UserHistory, std::less<>> users = {};
};

void append_user_histories(const UserHistories& histories, std::string& out);
[[nodiscard]] UserHistories read_user_histories(storage::FieldReader& fields);

}  // namespace kvorum::server
