// The logins that users have lost. They are noted in the history of edits, so that a stale line
// which is edited later, or read later, does not bring them back. No line restores what a command
// has withdrawn. What an edit has withdrawn, a line restores only if it was up to date before its
// own edit. Belongs to the loop.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/cluster/settings/edit_history.h"
#include "server/engine/access/password.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class Node;

// By user: its ways to log in, as digests.
using LoginsOfUsers = std::map<std::string, std::set<std::string>>;

// Call it before a command changes these users or their requirepass.
[[nodiscard]] LoginsOfUsers logins_of_users(Node& node, const std::vector<std::string>& names);
// Notes in the open record which of these logins have ended. Call it after Access::refresh().
void note_withdrawn_logins(Node& node, const LoginsOfUsers& before);
// True if rules that come from no file give the user a withdrawn login.
[[nodiscard]] bool revives_login(Node& node, storage::NodeId self, std::string_view name,
                                 std::string_view rules);

// Judges the users that one report of edits brings. Rules are given as User::stored_text().
struct WithdrawnLogins {
  // True if `rules` give the user a withdrawn login, at once or when it is switched on.
  [[nodiscard]] bool would_return(std::string_view name, std::string_view rules) const;
  // True if a command, here or at another shard, has taken this password from the default user.
  [[nodiscard]] bool has_requirepass(const PasswordHash& password) const;
  // `rules` without withdrawn passwords. The last password stays, even if it is one of them.
  [[nodiscard]] std::string without_passwords(std::string_view name, std::string_view rules) const;
  // Call it before an edit gives the user these rules, or deletes it.
  void note_edit(std::string_view name, std::optional<std::string_view> rules) const;

  Node& node;
  EditHistory& history;
  storage::NodeId from;
  uint64_t serial = 0;
  const SettingValues& digests_before;  // of that node's lines
};

}  // namespace kvorum::server
