// Which rules each user of a shard has had, so that shards can tell a newer state of a user from a
// different one. docs/internals/shard-protocol.md has the rules and the bytes. Pure, any thread.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "server/engine/options/settings.h"
#include "storage/regions/fields.h"

namespace kvorum::server {

// A state is the digest of a user's rules, a colon, and a hash of the state before it. So a change
// back to earlier rules gives a new state.
struct UserHistory {
  [[nodiscard]] bool has_changed() const { return !past.empty(); }
  // True if this descends from `earlier`, and `earlier` does not descend from this.
  [[nodiscard]] bool continues(const UserHistory& earlier) const;
  // Learns from another shard's history. True: the user must get that shard's rules.
  bool merge(const UserHistory& theirs);
  // Goes on from the other shard's state. The user must get that shard's rules.
  void adopt(const UserHistory& theirs);
  // Asks the other shard to adopt this state, though it does not descend from that shard's.
  void overrule(const UserHistory& theirs);
  [[nodiscard]] bool overrules(const UserHistory& theirs) const;
  bool operator==(const UserHistory&) const = default;

  // Never empty. Several if shards have reached the same rules in different ways. A state without
  // a digest: the user does not exist.
  std::set<std::string> current = {std::string(":")};
  std::vector<std::string> past = {};  // the oldest first; those that it overrules begin with `!`
};

struct UserHistories {
  // A history without changes.
  [[nodiscard]] static UserHistories begin_with(const storage::RandomId& deployment,
                                                const SettingValues& rules);
  // Adds a change for each user whose `rules` are not the current ones.
  void note_changes(const SettingValues& rules);
  bool operator==(const UserHistories&) const = default;

  storage::RandomId deployment{};
  // Deleted users stay, or a shard that has missed the deletion would bring them back.
  std::map<std::string, UserHistory, std::less<>> users = {};
};

void append_user_history(const UserHistory& history, std::string& out);
[[nodiscard]] UserHistory read_user_history(storage::FieldReader& fields);

void append_user_histories(const UserHistories& histories, std::string& out);
[[nodiscard]] UserHistories read_user_histories(storage::FieldReader& fields);

}  // namespace kvorum::server
