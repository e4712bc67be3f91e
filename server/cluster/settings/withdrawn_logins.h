// The logins that commands have taken from users. They are noted in the history of edits, so that a
// file which is edited later, or read later, does not bring them back. Belongs to the loop.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/cluster/settings/edit_history.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class Node;

// By user: its ways to log in, as digests.
using LoginsOfUsers = std::map<std::string, std::set<std::string>>;

// Call it before a command changes these users or their requirepass.
[[nodiscard]] LoginsOfUsers logins_of_users(Node& node, const std::vector<std::string>& names);
// Notes in the open record which of these logins have ended. Call it after Access::refresh().
void note_withdrawn_logins(Node& node, const LoginsOfUsers& before);

// Judges the users that one report of edits brings.
struct WithdrawnLogins {
  // True if `rules` give the user a login that it lacks because a command has withdrawn it.
  // `rules`: User::stored_text().
  [[nodiscard]] bool would_return(std::string_view name, std::string_view rules) const;
  // `rules` without such passwords. The last password stays, even if it is one of them.
  [[nodiscard]] std::string without_passwords(std::string_view name, std::string_view rules) const;

  Node& node;
  const EditHistory& history;
  storage::NodeId from;
  uint64_t serial = 0;
};

}  // namespace kvorum::server
