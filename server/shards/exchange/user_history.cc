#include "server/shards/exchange/user_history.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "server/engine/access/user.h"
#include "server/engine/access/user_files.h"

namespace kvorum::server {

namespace {

// Of past states, and of current ones. A shard whose state the others have dropped needs SHARD
// ALIGN.
constexpr size_t kMostStatesOfUser = 64;

std::string short_user_digest(std::string_view text) {
  constexpr size_t kDigits = 16;
  return digest_of_setting(text).substr(0, kDigits);
}

std::string_view rules_digest_of(std::string_view state) {
  return state.substr(0, state.find(':'));
}

std::string_view current_rules_digest(const UserHistory& history) {
  return rules_digest_of(*history.current.begin());
}

bool has_left_state_of(const UserHistory& history, const UserHistory& other) {
  return std::ranges::any_of(history.past, [&](const std::string& state) {
    // A history that has just begun, as at a new shard, does not know how its rules came about.
    return other.has_changed() ? other.current.contains(state)
                               : rules_digest_of(state) == current_rules_digest(other);
  });
}

template <class States>
void add_past_states(const States& states, std::vector<std::string>& past) {
  for (const std::string& state : states) {
    std::erase(past, state);
    if (past.size() == kMostStatesOfUser) past.erase(past.begin());
    past.push_back(state);
  }
}

template <class States>
void append_user_states(const States& states, std::string& out) {
  storage::append_varint(states.size(), out);
  for (const std::string& state : states) storage::append_sized(state, out);
}

std::vector<std::string> read_user_states(storage::FieldReader& fields) {
  std::vector<std::string> states(fields.number(kMostStatesOfUser));
  for (std::string& state : states) state = fields.text();
  return states;
}

}  // namespace

bool UserHistory::continues(const UserHistory& earlier) const {
  return has_left_state_of(*this, earlier) && !has_left_state_of(earlier, *this);
}

void UserHistory::adopt(const UserHistory& theirs) {
  add_past_states(current, past);
  add_past_states(theirs.past, past);
  current = theirs.current;
}

bool UserHistory::merge(const UserHistory& theirs) {
  if (theirs.continues(*this)) {
    adopt(theirs);
    return true;
  }
  if (current_rules_digest(*this) != current_rules_digest(theirs) ||
      has_left_state_of(*this, theirs)) {
    return false;
  }
  // Both have the same rules, as after SHARD ALIGN, so the next change of either one continues
  // both.
  std::set<std::string> both = current;
  both.insert(theirs.current.begin(), theirs.current.end());
  if (both.size() > kMostStatesOfUser || (both == current && has_changed())) return false;
  current = std::move(both);
  add_past_states(theirs.past, past);
  return false;
}

void UserHistory::overrule(const UserHistory& theirs) {
  if (has_left_state_of(*this, theirs) || overrules(theirs)) return;
  add_past_states(std::array{"!" + *theirs.current.begin()}, past);
}

bool UserHistory::overrules(const UserHistory& theirs) const {
  return std::ranges::any_of(theirs.current, [&](const std::string& state) {
    return std::ranges::contains(past, "!" + state);
  });
}

UserHistories UserHistories::begin_with(const storage::RandomId& deployment,
                                        const SettingValues& rules) {
  UserHistories histories{deployment};
  for (const auto& [name, text] : rules)
    histories.users[name].current = {base::concat(short_user_digest(text), ":")};
  return histories;
}

void UserHistories::note_changes(const SettingValues& rules) {
  for (const auto& [name, text] : rules) users.try_emplace(name);
  for (auto& [name, history] : users) {
    const auto found = rules.find(name);
    const std::string digest =
        found == rules.end() ? std::string() : short_user_digest(found->second);
    if (digest == current_rules_digest(history)) continue;
    add_past_states(history.current, history.past);
    history.current = {base::concat(digest, ":", short_user_digest(history.past.back()))};
  }
}

void append_user_history(const UserHistory& history, std::string& out) {
  append_user_states(history.current, out);
  append_user_states(history.past, out);
}

UserHistory read_user_history(storage::FieldReader& fields) {
  const std::vector<std::string> current = read_user_states(fields);
  fields.require(!current.empty());
  return {std::set<std::string>(current.begin(), current.end()), read_user_states(fields)};
}

void append_user_histories(const UserHistories& histories, std::string& out) {
  storage::append_id(histories.deployment, out);
  storage::append_varint(histories.users.size(), out);
  for (const auto& [name, history] : histories.users) {
    storage::append_sized(name, out);
    append_user_history(history, out);
  }
}

UserHistories read_user_histories(storage::FieldReader& fields) {
  UserHistories histories{fields.id()};
  for (uint64_t left = fields.number(); left > 0 && fields.ok(); --left) {
    const std::string name(fields.text());
    histories.users[name] = read_user_history(fields);
    fields.require(check_user_name(name).empty());
  }
  return histories;
}

}  // namespace kvorum::server
