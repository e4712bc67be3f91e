#include "server/shards/commands/copied_password.h"

#include <optional>

#include "base/text.h"
#include "server/cluster/core/cluster.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/settings/edit_applier.h"
#include "server/cluster/settings/withdrawn_logins.h"
#include "server/engine/access/access.h"
#include "server/engine/access/password.h"
#include "server/engine/access/user.h"
#include "server/engine/node.h"
#include "storage/keyspace/system_string.h"
#include "storage/keyspace/users_key.h"

namespace kvorum::server {
namespace {

std::string hash_of_passwords(const User& user) {
  std::string passwords;
  for (const PasswordHash& each : user.passwords()) passwords += hex_of_password(each);
  return hex_of_password(hash_password(passwords));
}

// Too short to find the password from, as the log is archived.
std::string mark_of_requirepass(std::string_view salt, std::string_view requirepass) {
  constexpr size_t kDigits = 6;
  return " " + hex_of_password(hash_password(base::concat(salt, requirepass))).substr(0, kDigits);
}

std::string_view copied_password_note(Node& node) {
  return storage::system_string(node.keyspace(), storage::kCopiedPasswordKey);
}

bool is_withdrawn_requirepass(Node& node, User user, std::string_view requirepass) {
  user.follow_requirepass();
  return revives_login(node, cluster_of(node).identity().node, kDefaultUser,
                       user.with_own_password(requirepass_of(requirepass)).stored_text());
}

}  // namespace

CopiedPassword::CopiedPassword(Node& node)
    : node_(node),
      requirepass_at_start_(node.options().values().requirepass),
      saved_requirepass_(requirepass_at_start_) {}

void CopiedPassword::note(std::string_view before, std::string_view after) {
  const std::string copied = hash_of_passwords(User::from_stored(after));
  if (User::from_stored(after).follows_requirepass() ||
      copied == hash_of_passwords(User::from_stored(before))) {
    return;
  }
  node_.keys().changes().set_system_key(
      storage::kCopiedPasswordKey,
      copied + mark_of_requirepass(copied, node_.options().values().requirepass) +
          mark_of_requirepass(copied, requirepass_at_start_));
}

void CopiedPassword::log_unsaved_requirepass() {
  const std::string& requirepass = node_.options().values().requirepass;
  Users& users = node_.access().users();
  if (requirepass.empty() || requirepass == saved_requirepass_ || users.password().is_shared() ||
      users.password().has_overlap()) {
    return;
  }
  const User following = users.find(kDefaultUser)->user();
  if (!following.follows_requirepass()) return;
  // A password from an edited file stays out of the log, so that its next edit can have an overlap.
  const std::optional<OptionTable> saved = node_.host().read_configuration();
  if (saved.has_value() && saved->values().requirepass == requirepass) {
    saved_requirepass_ = requirepass;
    return;
  }
  const std::string fixed = following.with_own_password(users.password().current()).stored_text();
  users.put(kDefaultUser, fixed);
  note(following.stored_text(), fixed);
  node_.access().refresh();
}

void CopiedPassword::follow_new_requirepass(absl::FunctionRef<bool()> members_share_it) {
  const std::string_view stored = copied_password_note(node_);
  const std::string& requirepass = node_.options().values().requirepass;
  Users& users = node_.access().users();
  if (stored.empty() ||
      (unchanged_.first == users.revision() && unchanged_.second == requirepass) ||
      !may_write_settings(node_)) {
    return;
  }
  User user = users.find(kDefaultUser)->user();
  const std::string copied = hash_of_passwords(user);
  // A password that an ACL rule has given since then stays.
  if (stored.starts_with(copied)) {
    if (requirepass.empty() ||
        stored.find(mark_of_requirepass(copied, requirepass)) != std::string_view::npos ||
        is_withdrawn_requirepass(node_, user, requirepass)) {
      unchanged_ = {users.revision(), requirepass};
      return;
    }
    if (!members_share_it()) return;
    const LoginsOfUsers old_logins = logins_of_users(node_, {std::string(kDefaultUser)});
    user.follow_requirepass();
    users.put(kDefaultUser, user.stored_text());
    if (users.password().is_shared()) set_cluster_password(node_, requirepass_of(requirepass));
    node_.access().refresh();
    note_withdrawn_logins(node_, old_logins);
    node_.host().log(LogLevel::kInfo,
                     "the new requirepass of all members replaces the password that was copied "
                     "from another shard");
  }
  node_.keys().changes().set_system_key(storage::kCopiedPasswordKey, {});
  node_.access().refresh();
  node_.keys().changes().seal();
}

}  // namespace kvorum::server
