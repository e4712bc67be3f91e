// Users as files give them: the lines of the option aclfile, or `user` directives. Blocks on the
// disk.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/engine/access/selector.h"
#include "server/engine/options/options.h"
#include "server/engine/options/settings.h"
#include "storage/disk/file_system.h"

namespace kvorum::server {

// User::stored_text(), by name.
using UserRules = SettingValues;

inline constexpr size_t kMaxUserFileBytes = size_t{16} << 20;

// All of these give the default user too, unchanged unless a line names it. Their errors name file
// and line, and never what may be a password.
[[nodiscard]] absl::StatusOr<UserRules> parse_user_file(std::string_view text,
                                                        const Options& options,
                                                        const RuleContext& context);
[[nodiscard]] absl::StatusOr<UserRules> read_user_file(storage::FileSystem& files,
                                                       const Options& options,
                                                       const RuleContext& context);
// Of the file or the directives, whichever the options have.
[[nodiscard]] absl::StatusOr<UserRules> configured_users(storage::FileSystem& files,
                                                         const Options& options,
                                                         const RuleContext& context);

// How a follower sends the users of its file to the leader.
[[nodiscard]] std::string pack_users(const UserRules& users);
[[nodiscard]] std::optional<UserRules> unpack_users(std::string_view bytes);

}  // namespace kvorum::server
