// Whether one set of users protects keys as well as another. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "server/engine/access/user_files.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

// The first of `users` who may log in or do something where `model` would refuse. Of two different
// patterns, only `prefix*` is known to include the other. REQUIRES: no user follows requirepass.
[[nodiscard]] std::optional<std::string> find_weaker_user(const UserRules& users,
                                                          const UserRules& model,
                                                          std::span<const Command* const> commands);

// Whether a user's stored rules `after` admit clients without a password where `before` did not,
// or give those all rights. `before`: empty if there is no such user.
[[nodiscard]] bool lets_more_in(std::string_view before, std::string_view after);

}  // namespace kvorum::server
