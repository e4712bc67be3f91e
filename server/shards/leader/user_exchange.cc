#include "server/shards/leader/user_exchange.h"

#include <string>
#include <string_view>
#include <utility>

#include "server/engine/access/user_comparison.h"
#include "server/engine/access/users.h"
#include "storage/disk/cluster_version.h"
#include "storage/keyspace/users_key.h"
#include "storage/values/collection.h"

namespace kvorum::server {

namespace {

// No user's name has a blank.
constexpr std::string_view kDeploymentField = "deployment id";

const storage::Entry* find_user_histories(const TaskContext& task) {
  return task.keyspace().find(storage::kSystemDatabase, storage::kUserHistoriesKey);
}

// A restored shard serves again only in a new deployment. Its history begins anew there, so neither
// the users of its backup nor the password of its files count as a change.
std::optional<UserHistories> load_user_histories(const TaskContext& task,
                                                 const storage::RandomId& deployment) {
  const storage::Entry* const entry = find_user_histories(task);
  if (entry == nullptr || entry->type() != storage::ValueType::kHash) return std::nullopt;
  UserHistories stored;
  const storage::Elements rows = entry->elements(task.keyspace().hash_seed());
  for (auto place = rows.begin(); !place.at_end(); place.next()) {
    storage::FieldReader fields(place.row().value);
    if (place.row().name == kDeploymentField) {
      stored.deployment = fields.id();
    } else {
      stored.users.emplace(place.row().name, read_user_history(fields));
    }
    if (!fields.ok()) return std::nullopt;
  }
  if (stored.deployment != deployment) return std::nullopt;
  return stored;
}

// Adds to the open record the fields that differ from `stored`. Histories never lose a user.
void store_user_histories(TaskContext& task, const std::optional<UserHistories>& stored,
                          const UserHistories& histories) {
  if (stored == histories) return;
  std::string rows;
  storage::begin_put(rows);
  if (!stored.has_value()) {
    if (find_user_histories(task) != nullptr)
      task.changes.set_system_key(storage::kUserHistoriesKey, {});
    std::string id;
    storage::append_id(histories.deployment, id);
    storage::append_row({.name = kDeploymentField, .value = id}, storage::RowTail::kValue, rows);
  }
  for (const auto& [name, history] : histories.users) {
    if (stored.has_value() && stored->users.contains(name) && stored->users.at(name) == history)
      continue;
    std::string bytes;
    append_user_history(history, bytes);
    storage::append_row({.name = name, .value = bytes}, storage::RowTail::kValue, rows);
  }
  task.changes.apply_here({.kind = storage::EffectKind::kChange,
                           .database = storage::kSystemDatabase,
                           .type = storage::ValueType::kHash,
                           .raw = true,
                           .key = storage::kUserHistoriesKey,
                           .value = rows});
}

void take_newer_users(const shard_link::ChangedUsers& theirs, OwnSettings& settings,
                      UserHistories& histories, SettingValues& rules) {
  if (theirs.histories.deployment != histories.deployment) return;
  for (const auto& [name, history] : theirs.histories.users) {
    const auto given = theirs.rules.find(name);
    const bool deleted = given == theirs.rules.end();
    // As for SHARD ALIGN: a requirepass that is forgotten at one shard must not open the others.
    if (name == kDefaultUser && (deleted || lets_more_in(rules[name], given->second))) continue;
    UserHistory& own = histories.users[name];
    if (!own.merge(history)) {
      const auto present = rules.find(name);
      const bool differs = deleted ? present != rules.end()
                                   : present == rules.end() || present->second != given->second;
      if (!differs) continue;
      // Of two changes that did not know of each other, a withdrawal wins. So no shard gives way to
      // rules with a login that it has withdrawn itself.
      const bool revives = !deleted && settings.has_withdrawn_login(name, given->second);
      if (revives) own.overrule(history);
      if (revives || !history.overrules(own)) continue;
      own.adopt(history);
    }
    if (deleted) {
      rules.erase(name);
    } else {
      rules[name] = given->second;
    }
  }
}

// A new requirepass waits until the old one ends: the other shards would take it without overlap.
shard_link::ChangedUsers changed_users_of(const UserHistories& histories,
                                          const SettingValues& rules, bool password_overlaps) {
  shard_link::ChangedUsers changed;
  for (const auto& [name, history] : histories.users) {
    if (!history.has_changed() || (password_overlaps && name == kDefaultUser)) continue;
    changed.histories.deployment = histories.deployment;
    changed.histories.users.emplace(name, history);
    if (const auto found = rules.find(name); found != rules.end()) changed.rules.insert(*found);
  }
  return changed;
}

}  // namespace

void forget_user_histories(TaskContext& task) {
  if (find_user_histories(task) == nullptr) return;
  task.changes.set_system_key(storage::kUserHistoriesKey, {});
  task.changes.seal();
}

void UserExchange::receive(ShardLink& from, shard_link::ChangedUsers changed) {
  from.users = std::move(changed);
  updated_for_.reset();
}

void UserExchange::tick() {
  const ShardContext& context = parts_.context;
  const storage::ShardMap* const map = parts_.serving_map();
  if (map == nullptr || context.cluster.version() < storage::kShardHistoryVersion) return;
  if (parts_.keeper.may_change() && !context.task.log.record_open()) {
    if (context.task.options.shard_allow_differences) {
      forget_user_histories(context.task);
      tell_when_durable({});
      updated_for_.reset();
    } else if (updated_for_ != inputs()) {
      update(*map);
    }
  }
  tell();
}

UserExchange::Inputs UserExchange::inputs() const {
  const ShardContext& context = parts_.context;
  return {.users_revision = context.users.revision(),
          .requirepass = context.users.password().current(),
          .old_password_overlaps = context.settings->old_password_overlaps(),
          .map_changes = parts_.state.changes(),
          .has_stored_history = find_user_histories(context.task) != nullptr};
}

void UserExchange::update(const storage::ShardMap& map) {
  TaskContext& task = parts_.context.task;
  OwnSettings& settings = *parts_.context.settings;
  const std::optional<SettingValues> own = settings.read_users();
  if (!own.has_value()) return;
  const std::optional<UserHistories> stored = load_user_histories(task, map.deployment);
  UserHistories histories =
      stored.has_value() ? *stored : UserHistories::begin_with(map.deployment, *own);
  histories.note_changes(*own);

  UserHistories merged = histories;
  SettingValues rules = *own;
  for (const ShardLink& each : parts_.links.all()) {
    // A removed shard may have other administrators by now.
    const std::optional<uint16_t> sender = map.index_of(each.status.sender.id);
    if (sender.has_value() && !map.shards[*sender].removed())
      take_newer_users(each.users, settings, merged, rules);
  }
  // In one record with the history, or the next leader would take them for a change of its own.
  if (rules == *own || settings.put_users(rules)) {
    histories = std::move(merged);
  } else {
    rules = *own;
  }
  // Also in that record, or after a restart the file's password would count as a change.
  if (map.shards.size() > 1) settings.log_unsaved_password();
  store_user_histories(task, stored, histories);
  if (task.log.record_open()) task.changes.seal();
  tell_when_durable(changed_users_of(histories, rules, settings.old_password_overlaps()));
  updated_for_ = inputs();
}

// No other shard may get a right that is then undone here.
void UserExchange::tell_when_durable(shard_link::ChangedUsers changed) {
  if (changed == users_to_tell_) return;
  users_to_tell_ = std::move(changed);
  ++revision_;
  lsn_before_telling_ = parts_.context.task.log.last().lsn;
}

void UserExchange::tell() {
  if (lsn_before_telling_.has_value() && !parts_.context.make_durable(*lsn_before_telling_)) return;
  lsn_before_telling_.reset();
  for (ShardLink& each : parts_.links.all()) {
    // Other clusters with the secret get no hashes of passwords.
    if (each.told_users == revision_ || !each.status.serves_in(parts_.state.map()->deployment))
      continue;
    each.told_users = revision_;
    each.channel->send(shard_link::encode(users_to_tell_));
  }
}

}  // namespace kvorum::server
