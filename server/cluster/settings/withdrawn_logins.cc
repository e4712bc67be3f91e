#include "server/cluster/settings/withdrawn_logins.h"

#include <algorithm>
#include <memory>

#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"
#include "server/cluster/settings/edit_applier.h"
#include "server/engine/access/access.h"
#include "server/engine/access/password.h"
#include "server/engine/node.h"
#include "storage/keyspace/system_string.h"

namespace kvorum::server {
namespace {

std::string digest_of_login(std::string_view name, std::string_view login) {
  return digest_of_setting(base::concat(name, " ", login));
}

// Each password is a login of its own, so that a line with other rights is recognised too.
std::set<std::string> login_digests(Node& node, std::string_view name, const User& rules) {
  std::set<std::string> digests;
  const auto add = [&](std::string_view login) { digests.insert(digest_of_login(name, login)); };
  const User user = rules.with_own_password(node.access().users().password().current());
  for (const PasswordHash& each : user.passwords()) add(hex_of_password(each));
  if (user.passwords().empty() && user.enabled())
    add(user.needs_password({}) ? "certificate" : "nopass");
  return digests;
}

std::set<std::string> usable_login_digests(Node& node, std::string_view name,
                                           std::optional<std::string_view> rules) {
  if (!rules.has_value()) return {};
  const User user = User::from_stored(*rules);
  return user.enabled() ? login_digests(node, name, user) : std::set<std::string>();
}

std::set<std::string> present_login_digests(Node& node, std::string_view name) {
  const std::shared_ptr<Account> account = node.access().users().find(name);
  if (account == nullptr || !account->user().enabled()) return {};
  return login_digests(node, name, account->user());
}

std::string digest_if_withdrawn_by_edit(std::string_view login_digest) {
  return digest_of_setting(base::concat(login_digest, " edit"));
}

// True if the node's line said what the user is now, or both are absent.
bool was_up_to_date(const WithdrawnLogins& logins, std::string_view name) {
  const std::shared_ptr<Account> account = logins.node.access().users().find(name);
  const std::string_view before = digest_in(logins.digests_before, name);
  return account == nullptr ? before == kNoSetting
                            : before == digest_of_setting(account->user().stored_text());
}

bool is_withdrawn(const WithdrawnLogins& logins, std::string_view name,
                  const std::set<std::string>& present, const std::string& digest) {
  const auto is_noted = [&](std::string_view entry) {
    return !logins.history.is_new(kUserSettings, kWithdrawnLogins, entry, logins.from,
                                  logins.serial);
  };
  return !present.contains(digest) &&
         (is_noted(digest) ||
          (is_noted(digest_if_withdrawn_by_edit(digest)) && !was_up_to_date(logins, name)));
}

}  // namespace

LoginsOfUsers logins_of_users(Node& node, const std::vector<std::string>& names) {
  LoginsOfUsers logins;
  base::LongLoop loop;
  for (const std::string& name : names) {
    logins[name] = present_login_digests(node, name);
    loop.step();
  }
  return logins;
}

void note_withdrawn_logins(Node& node, const LoginsOfUsers& before) {
  std::vector<std::string> withdrawn;
  base::LongLoop loop;
  for (const auto& [name, digests] : before) {
    const std::set<std::string> present = present_login_digests(node, name);
    for (const std::string& digest : digests) {
      if (!present.contains(digest)) withdrawn.push_back(digest);
    }
    loop.step();
  }
  if (withdrawn.empty()) return;
  EditHistory history(storage::system_string(node.keyspace(), kEditsKey));
  for (const std::string& digest : withdrawn)
    history.note_command(kUserSettings, kWithdrawnLogins, digest);
  store_history(node, history);
}

bool revives_login(Node& node, storage::NodeId self, std::string_view name,
                   std::string_view rules) {
  EditHistory history(storage::system_string(node.keyspace(), kEditsKey));
  // The empty digest matches no user, so the rules never count as an up-to-date line.
  const SettingValues before = {{std::string(name), std::string()}};
  const WithdrawnLogins withdrawn{node, history, self, 0, before};
  return withdrawn.would_return(name, rules);
}

bool WithdrawnLogins::would_return(std::string_view name, std::string_view rules) const {
  const std::set<std::string> present = present_login_digests(node, name);
  const std::set<std::string> wanted = login_digests(node, name, User::from_stored(rules));
  return std::ranges::any_of(wanted, [&](const std::string& digest) {
    return is_withdrawn(*this, name, present, digest);
  });
}

bool WithdrawnLogins::has_requirepass(const PasswordHash& password) const {
  const std::string digest = digest_of_login(kDefaultUser, hex_of_password(password));
  return !present_login_digests(node, kDefaultUser).contains(digest) &&
         !history.is_new(kUserSettings, kWithdrawnLogins, digest, from, serial);
}

std::string WithdrawnLogins::without_passwords(std::string_view name,
                                               std::string_view rules) const {
  const std::set<std::string> present = present_login_digests(node, name);
  User user = User::from_stored(rules);
  for (const PasswordHash& each : std::vector(user.passwords())) {
    const std::string hex = hex_of_password(each), rule = "!" + hex;
    if (user.passwords().size() == 1 ||
        !is_withdrawn(*this, name, present, digest_of_login(name, hex)))
      continue;
    const std::string_view words[] = {rule};
    CHECK(!user.apply(words, node.access().users().rule_context(), {}).has_value());
  }
  return user.stored_text();
}

void WithdrawnLogins::note_edit(std::string_view name,
                                std::optional<std::string_view> rules) const {
  const std::set<std::string> kept = usable_login_digests(node, name, rules);
  for (const std::string& digest : present_login_digests(node, name)) {
    if (!kept.contains(digest))
      history.note_command(kUserSettings, kWithdrawnLogins, digest_if_withdrawn_by_edit(digest));
  }
}

}  // namespace kvorum::server
