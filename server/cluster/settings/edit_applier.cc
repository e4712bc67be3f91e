#include "server/cluster/settings/edit_applier.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/members/membership_change.h"
#include "server/cluster/settings/edit_history.h"
#include "server/cluster/settings/withdrawn_logins.h"
#include "server/engine/access/access.h"
#include "server/engine/access/safe_login.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/node.h"
#include "server/engine/options/membership_options.h"
#include "server/engine/persistence/cluster_storage.h"
#include "server/engine/shared_options.h"
#include "storage/keyspace/system_string.h"

namespace kvorum::server {
namespace {

using Names = std::vector<std::string>;

std::optional<std::string_view> setting_in(const SettingValues& settings, std::string_view name) {
  const auto found = settings.find(name);
  return found == settings.end() ? std::nullopt : std::optional<std::string_view>(found->second);
}

bool is_member(Node& node) { return node.cluster_interface().storage().has_peers(); }

// Such a user accepts a withdrawn password too, so an edit that asks for one lets nobody new in.
bool takes_any_password(Users& users, std::string_view name) {
  const std::shared_ptr<Account> account = users.find(name);
  return account != nullptr && !account->user().needs_password(users.password().current());
}

// A line that has only withdrawn logins gives a user with a password its rights, and an open user
// its password. It can switch the user off, but not on, and brings no deleted user back. nullopt:
// there is no such user.
std::optional<std::string> rules_after_edit(Users& users, const WithdrawnLogins& withdrawn,
                                            std::string_view name, std::string_view line) {
  std::string rest = withdrawn.without_passwords(name, line);
  if (!withdrawn.would_return(name, rest)) return rest;
  const std::shared_ptr<Account> account = users.find(name);
  if (account == nullptr) return std::nullopt;
  const User edited = User::from_stored(rest);
  User user = account->user();
  if (!takes_any_password(users, name)) {
    user.set_selectors(edited.selectors());
  } else if (edited.needs_password(users.password().current())) {
    user = edited;
    user.set_selectors(account->user().selectors());  // a withdrawn password gains no right
  }
  constexpr std::string_view kOff[] = {"off"};
  if (!edited.enabled() || !account->user().enabled())
    CHECK(!user.apply(kOff, users.rule_context(), {}).has_value());
  return user.stored_text();
}

// False: not now.
bool change_users(Node& node, const WithdrawnLogins& withdrawn, Names names,
                  const SettingValues& values) {
  Users& users = node.access().users();
  const UserRules present = users.all();
  // The node's other users have held only there, and would be lost when the log gets its first.
  const bool seeds = !users.in_log() && !users.in_files() && values != present;
  std::erase_if(names, [&](const std::string& name) {
    return setting_in(present, name) == setting_in(values, name);
  });
  if (!node.region_status().writes_users ||
      !why_no_first_login(node.options().values(), users, node.cluster_status().members).empty()) {
    return names.empty() && !seeds;
  }
  if (seeds) {
    users.seed(values);
    return true;
  }
  for (const std::string& name : names) {
    const std::optional<std::string_view> line = setting_in(values, name);
    const std::optional<std::string> rules =
        line.has_value() ? rules_after_edit(users, withdrawn, name, *line) : std::nullopt;
    withdrawn.note_edit(name, rules);
    if (rules.has_value()) {
      users.put(name, *rules);
    } else {
      users.remove(name);
    }
  }
  return true;
}

// An edit back to a withdrawn password counts as already applied, so change_password() never gets
// it.
bool is_withdrawn_password(const WithdrawnLogins& withdrawn, std::string_view option,
                           const SettingValues& values) {
  if (option != kPasswordOption ||
      takes_any_password(withdrawn.node.access().users(), kDefaultUser))
    return false;
  const Requirepass wanted = password_of_hex(setting_in(values, option).value_or(""));
  return wanted.has_value() && withdrawn.has_requirepass(*wanted);
}

// `values` has the overlap of the node whose files were edited.
void change_password(Node& node, const Names& names, const SettingValues& values) {
  Users& users = node.access().users();
  ClusterPassword& password = users.password();
  if (!password.in_log()) return;  // see first_login.h
  const Requirepass wanted = password_of_hex(setting_in(values, kPasswordOption).value_or(""));
  const int64_t overlap_s =
      base::parse_integer<int64_t>(setting_in(values, kOverlapOption).value_or("")).value_or(0);
  if (std::ranges::contains(names, kPasswordOption) && wanted != password.current()) {
    // Beside a password of its own, the default user has not accepted the old requirepass.
    password.replace(wanted, users.default_has_own_password() ? 0 : overlap_s);
  } else if (std::ranges::contains(names, kOverlapOption)) {
    password.limit_overlap(overlap_s);
  }
}

// Passwords that ACL rules have given the default user give way to an edited requirepass, as they
// do to CONFIG SET. A removed line opens nothing.
void replace_default_passwords(Node& node, const WithdrawnLogins& withdrawn,
                               const PasswordHash& wanted) {
  Users& users = node.access().users();
  if (!users.default_has_own_password() || !node.region_status().writes_users ||
      is_placeholder(wanted)) {
    return;
  }
  User user = users.find(kDefaultUser)->user();
  if (!user.enabled() && user.passwords().empty()) return;  // `default off` has none to replace
  user.follow_requirepass();
  const std::string fixed = user.with_own_password(wanted).stored_text();
  if (!takes_any_password(users, kDefaultUser) && withdrawn.would_return(kDefaultUser, fixed))
    return;
  // Other regions, and members without a password in the log, have a requirepass of their own.
  const bool holds_everywhere =
      !node.region_status().active && (users.password().in_log() || !is_member(node));
  users.put(kDefaultUser, holds_everywhere ? user.stored_text() : fixed);
  // The user has not accepted the old requirepass, so that gets no overlap.
  if (users.password().in_log()) users.password().replace(wanted, /*overlap_s=*/0);
}

// The new password, if an edit of requirepass reaches the leader for the first time.
Requirepass edited_password(Node& node, const EditHistory& history, const Names& fresh,
                            const SettingValues& digests, const SettingValues& values) {
  if (!digests.contains(kPasswordOption)) return std::nullopt;
  const Requirepass wanted = password_of_hex(setting_in(values, kPasswordOption).value_or(""));
  // The leader may have taken a first password from the same file, before the edit was reported.
  const bool taken_early =
      wanted == node.access().users().password().current() &&
      !history.was_reported(kOptionSettings, kPasswordOption, digest_in(digests, kPasswordOption));
  if (!taken_early && !std::ranges::contains(fresh, kPasswordOption)) return std::nullopt;
  return wanted;
}

}  // namespace

void store_history(Node& node, const EditHistory& history) {
  const std::string bytes = history.bytes();
  const std::string_view stored = system_string(node.keyspace(), kEditsKey);
  // The options of a standalone node are not in its log, and need no history.
  const bool needed = is_member(node) || !stored.empty() || node.log().record_open();
  if (!needed || bytes == stored) return;
  node.keys().change({.kind = storage::EffectKind::kSet,
                      .database = storage::kSystemDatabase,
                      .key = kEditsKey,
                      .value = bytes});
}

absl::Status change_options(Node& node, const ClusterView& cluster,
                            const ProposeMembership& propose, const Names& names,
                            const SettingValues& values) {
  absl::Status not_now = absl::UnavailableError("");
  OptionTable wanted = node.options();
  OptionValues shared;
  for (const std::string& name : names) {
    const Option* option = OptionTable::find(name);
    const auto value = setting_in(values, name);
    if (option == nullptr ||
        !wanted.set(*option, value.value_or(OptionTable::default_value(*option))).ok()) {
      return not_now;  // a later build knows it
    }
    if (is_shared(*option) && node.shared_options().goes_into_log(name)) {
      shared[name] = value.value_or(kOwnValue);
    }
  }
  absl::Status refusal;
  if (is_member(node) && std::ranges::any_of(names, is_membership_option)) {
    const auto changed =
        with_options(cluster.replica(), wanted.values(), node.shard_status().has_map);
    if (!changed.ok()) {
      refusal = absl::InvalidArgumentError(changed.status().message());
    } else if (*changed != cluster.membership()) {
      propose(*changed);  // a record of its own: the rest follows when that is committed
      return not_now;
    }
  }
  if (!shared.empty()) node.shared_options().change(shared);
  change_password(node, names, values);
  return refusal;
}

bool may_write_settings(Node& node) {
  return node.tasks().may_write({}) && !node.log().record_open() &&
         !node.cluster_status().membership_busy;
}

std::optional<peer::Edited> apply_edits(Node& node, const ClusterView& cluster,
                                        const ProposeMembership& propose, storage::NodeId from,
                                        const peer::Edits& edits) {
  if (!may_write_settings(node) || cluster.membership().find(from) == nullptr) return std::nullopt;
  const auto before = unpack_settings(edits.digests_before);
  const auto values = edits.of_users ? unpack_users(edits.values) : unpack_settings(edits.values);
  if (!before.has_value() || !values.has_value()) return std::nullopt;
  const SettingKind kind = edits.of_users ? kUserSettings : kOptionSettings;
  SettingValues digests;
  for (const auto& [name, value] : *values) digests[name] = digest_of_setting(value);
  for (const auto& [name, digest] : *before) digests.emplace(name, kNoSetting);
  std::erase_if(digests,
                [&](const auto& each) { return each.second == digest_in(*before, each.first); });

  EditHistory history(system_string(node.keyspace(), kEditsKey));
  const WithdrawnLogins withdrawn{node, history, from, edits.serial, *before};
  Names fresh, repeated;
  for (const auto& [name, digest] : digests) {
    const bool is_new = history.is_new(kind, name, digest, from, edits.serial) &&
                        (edits.of_users || !is_withdrawn_password(withdrawn, name, *values));
    (is_new ? fresh : repeated).push_back(name);
  }
  absl::Status status;
  if (!edits.only_note) {
    if (!edits.of_users) {
      status = change_options(node, cluster, propose, fresh, *values);
      const Requirepass password = edited_password(node, history, fresh, digests, *values);
      if (password.has_value() && !absl::IsUnavailable(status))
        replace_default_passwords(node, withdrawn, *password);
    } else if (!change_users(node, withdrawn, fresh, *values)) {
      return std::nullopt;
    }
  }
  if (absl::IsUnavailable(status)) return std::nullopt;
  if (!status.ok()) std::erase_if(fresh, is_membership_option);
  for (const Names* names : {&fresh, &repeated}) {
    for (const std::string& name : *names)
      history.report(kind, name, digests.at(name), from, edits.serial);
  }
  if (edits.only_note) history.note_file_is_current(kind, from, edits.serial);
  store_history(node, history);
  node.access().refresh();
  node.keys().changes().seal();

  std::string outcome = fresh.empty() ? "nothing new" : "applied: " + list_of_names(fresh);
  if (!repeated.empty()) outcome += "; applied earlier: " + list_of_names(repeated);
  if (!status.ok()) outcome += base::concat("; refused: ", status.message());
  return peer::Edited{edits.serial, node.log().last(), outcome};
}

void set_cluster_password(Node& node, const Requirepass& password) {
  EditHistory history(system_string(node.keyspace(), kEditsKey));
  if (password.has_value()) {
    history.note_command(kOptionSettings, kPasswordOption,
                         digest_of_setting(hex_of_password(*password)));
  }
  node.access().users().password().replace(password, /*overlap_s=*/0);
  store_history(node, history);
}

void forget_password_edits(Node& node) {
  EditHistory history(system_string(node.keyspace(), kEditsKey));
  history.forget(kOptionSettings, kPasswordOption);
  store_history(node, history);
}

bool note_files_in_history(Node& node, const FilesOfNodes& files) {
  if (!may_write_settings(node)) return false;
  EditHistory history(system_string(node.keyspace(), kEditsKey));
  for (const auto& [id, each] : files) history.note_files(id, each->on_disk);
  store_history(node, history);
  node.keys().changes().seal();
  return true;
}

}  // namespace kvorum::server
