#include "server/shards/exchange/user_history.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "server/engine/access/user.h"
#include "server/engine/access/user_files.h"

namespace kvorum::server {

namespace {

// A shard that misses this many changes of one user needs SHARD ALIGN.
constexpr size_t kMostDigestsOfUser = 32;

std::string digest_of_user_rules(std::string_view rules) {
  constexpr size_t kDigits = 16;
  return digest_of_setting(rules).substr(0, kDigits);
}

}  // namespace

bool UserHistory::continues(const UserHistory& earlier) const {
  return changed_ms > earlier.changed_ms && std::ranges::contains(digests, earlier.digests.back());
}

UserHistories UserHistories::begin_with(const storage::RandomId& deployment,
                                        const SettingValues& rules) {
  UserHistories histories{deployment};
  for (const auto& [name, text] : rules)
    histories.users[name].digests.back() = digest_of_user_rules(text);
  return histories;
}

void UserHistories::note_changes(const SettingValues& rules, uint64_t now_ms) {
  for (const auto& [name, text] : rules) users.try_emplace(name);
  for (auto& [name, history] : users) {
    const auto found = rules.find(name);
    std::string digest = found == rules.end() ? std::string() : digest_of_user_rules(found->second);
    if (digest == history.digests.back()) continue;
    std::erase(history.digests, digest);
    if (history.digests.size() == kMostDigestsOfUser)
      history.digests.erase(history.digests.begin());
    history.digests.push_back(std::move(digest));
    history.changed_ms = std::max(now_ms, history.changed_ms + 1);
  }
}

void append_user_histories(const UserHistories& histories, std::string& out) {
  storage::append_id(histories.deployment, out);
  storage::append_varint(histories.users.size(), out);
  for (const auto& [name, history] : histories.users) {
    storage::append_sized(name, out);
    storage::append_varint(history.changed_ms, out);
    storage::append_varint(history.digests.size(), out);
    for (const std::string& digest : history.digests) storage::append_sized(digest, out);
  }
}

UserHistories read_user_histories(storage::FieldReader& fields) {
  UserHistories histories{fields.id()};
  for (uint64_t left = fields.number(); left > 0 && fields.ok(); --left) {
    const std::string name(fields.text());
    UserHistory& history = histories.users[name];
    history.changed_ms = fields.number<uint64_t>(INT64_MAX);
    history.digests.resize(fields.number(kMostDigestsOfUser));
    for (std::string& digest : history.digests) digest = fields.text();
    fields.require(!history.digests.empty() && check_user_name(name).empty());
  }
  return histories;
}

}  // namespace kvorum::server
