// The users of an ACL LOAD. They are those of the file at the client's own node, which sends them
// along when it forwards the command. Belongs to the loop.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "server/engine/access/user_files.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

inline constexpr std::string_view kNoUserFile =
    "This Redis instance is not configured to use an ACL file. Users are kept in the log; ACL LOAD "
    "and ACL SAVE need the option aclfile.";

[[nodiscard]] absl::StatusOr<UserRules> users_to_load(Node& node, const Session& session);
// What a follower forwards with ACL LOAD (ProxyState::attachment): its file's users, or the error.
[[nodiscard]] std::string attachment_of_load(Node& node, const Session& session);

}  // namespace kvorum::server
