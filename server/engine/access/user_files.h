// Reads users from the file that aclfile names, or from `user` directives. Blocks on the disk.
#pragma once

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

struct UserFile {
  UserRules rules;
  // For each user that has a line: digests that change only if the line does. Its rules also
  // depend on acl-pubsub-default and requirepass.
  SettingValues written = {};
};

[[nodiscard]] std::string digest_of_setting(std::string_view value);

inline constexpr size_t kMaxUserFileBytes = size_t{16} << 20;

// The next three functions always include the default user, unchanged unless a line names it. Their
// errors give file and line, and never quote text that may be a password.
[[nodiscard]] absl::StatusOr<UserFile> parse_user_file(std::string_view text,
                                                       const Options& options,
                                                       const RuleContext& context);
[[nodiscard]] absl::StatusOr<UserFile> read_user_file(storage::FileSystem& files,
                                                      const Options& options,
                                                      const RuleContext& context);
// Reads the aclfile or the `user` directives. Having both is an error.
[[nodiscard]] absl::StatusOr<UserFile> configured_users(storage::FileSystem& files,
                                                        const Options& options,
                                                        const RuleContext& context);

// The encoding in which a follower sends the users of its file to the leader.
[[nodiscard]] std::string pack_users(const UserRules& users);
[[nodiscard]] std::optional<UserRules> unpack_users(std::string_view bytes);

}  // namespace kvorum::server
