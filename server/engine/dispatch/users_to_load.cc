#include "server/engine/dispatch/users_to_load.h"

#include "base/text.h"
#include "server/engine/access/access.h"
#include "server/engine/node.h"

namespace kvorum::server {

namespace {

absl::StatusOr<UserRules> users_in_attachment(std::string_view attachment) {
  if (attachment.empty()) {
    return absl::InvalidArgumentError("ACL LOAD in a transaction has to be sent to the leader");
  }
  if (attachment.starts_with('-'))
    return absl::InvalidArgumentError(std::string(attachment.substr(1)));
  std::optional<UserRules> users = unpack_users(attachment.substr(1));
  if (!users.has_value())
    return absl::InvalidArgumentError("the users that were forwarded to the leader are malformed");
  return *std::move(users);
}

}  // namespace

absl::StatusOr<UserRules> users_to_load(Node& node, const Session& session) {
  if (session.proxy.client != nullptr) return users_in_attachment(session.proxy.attachment);
  const Options& options = node.options().values();
  if (options.aclfile.empty()) return absl::FailedPreconditionError(std::string(kNoUserFile));
  absl::StatusOr<UserFile> users =
      read_user_file(node.host().file_system(), options, node.access().users().rule_context());
  if (users.ok()) {
    node.access().users().file_is_loading(*users);
    return std::move(users->rules);
  }
  return absl::InvalidArgumentError(
      base::concat("Error loading ACLs, no user was changed: ", users.status().message()));
}

std::string attachment_of_load(Node& node, const Session& session) {
  const absl::StatusOr<UserRules> users = users_to_load(node, session);
  return users.ok() ? base::concat("+", pack_users(*users))
                    : base::concat("-", users.status().message());
}

}  // namespace kvorum::server
