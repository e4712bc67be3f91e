#include "server/engine/access/users.h"

#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/keys/task_context.h"
#include "storage/disk/byte_order.h"
#include "storage/keyspace/users_key.h"
#include "storage/log/users_mark.h"
#include "storage/values/collection.h"

namespace kvorum::server {

namespace {

UserRules initial_users() {
  return {{std::string(kDefaultUser), User::unchanged_default().stored_text()}};
}

}  // namespace

Users::Users(const TaskContext& task, KeyAccess& keys, CommandLookup::Find find_command,
             ClusterPassword::ReadIncarnation incarnation)
    : host_(task.host),
      options_(task.options),
      keys_(keys),
      find_command_(find_command),
      password_(task, keys, std::move(incarnation)),
      of_files_{initial_users()} {}

absl::Status Users::open() {
  if (options_.rescue_access && options_.unix_socket.empty()) {
    return absl::InvalidArgumentError("rescue-access needs a unix-socket");
  }
  absl::StatusOr<UserFile> users = configured_users(host_.file_system(), options_, rule_context());
  if (!users.ok()) {
    return absl::InvalidArgumentError(
        base::concat("cannot read the users: ", users.status().message()));
  }
  in_files_ = users->rules != initial_users();
  of_files_ = *std::move(users);
  accounts_.clear();
  marked_ = storage::has_users_mark(host_.file_system(), options_.data_dir);
  if (options_.rescue_access) {
    host_.log(LogLevel::kWarning,
              base::concat("rescue-access is on: whoever can open ", options_.unix_socket,
                           " has every right, without a password"));
  }
  return absl::OkStatus();
}

RuleContext Users::rule_context() const {
  return {find_command_, options_.acl_pubsub_default == "allchannels"};
}

// --- Reading.

const storage::Entry* Users::entry() const { return storage::find_users(keys_.keyspace()); }

std::optional<Users::Row> Users::row_of(std::string_view name) const {
  const storage::Entry* users = entry();
  if (users == nullptr) {
    const auto row = of_files_.rules.find(name);
    return row == of_files_.rules.end() ? std::nullopt : std::optional(Row{0, row->second});
  }
  const auto place = users->elements(keys_.keyspace().hash_seed()).find(name);
  if (place.at_end()) return std::nullopt;
  const std::string_view value = place.row().value;
  if (value.size() < sizeof(Row::id)) return Row();
  return Row{storage::load_little_endian<uint64_t>(value.data()), value.substr(sizeof(Row::id))};
}

std::shared_ptr<Account> Users::find(std::string_view name) {
  if (const auto known = accounts_.find(name); known != accounts_.end()) return known->second;
  const std::optional<Row> row = row_of(name);
  if (!row.has_value()) return nullptr;
  const auto earlier = earlier_.find(name);
  const bool same = earlier != earlier_.end() && earlier->second->id() == row->id &&
                    earlier->second->stored_rules() == row->rules;
  return accounts_[std::string(name)] =
             same ? earlier->second
                  : std::make_shared<Account>(std::string(name), row->id, std::string(row->rules));
}

bool Users::default_has_own_password() {
  const std::shared_ptr<Account> account = in_log() ? find(kDefaultUser) : nullptr;
  return account != nullptr && !account->user().follows_requirepass();
}

UserRules Users::all() const {
  const storage::Entry* users = entry();
  if (users == nullptr) return of_files_.rules;
  UserRules found;
  base::LongLoop loop;
  const storage::Elements rows = users->elements(keys_.keyspace().hash_seed());
  for (auto place = rows.begin(); !place.at_end(); place.next(), loop.step()) {
    const storage::Row row = place.row();
    found.emplace(row.name, row.value.substr(std::min(sizeof(Row::id), row.value.size())));
  }
  return found;
}

bool Users::refresh() {
  const bool new_password = password_.refresh();
  const storage::Entry* users = entry();
  const auto stamp = users == nullptr ? std::nullopt : std::optional(users->stamp());
  if (!std::exchange(changed_, false) && stamp == stamp_) return new_password;
  stamp_ = stamp;
  earlier_ = std::exchange(accounts_, {});
  if (in_log() && !marked_) set_mark(true);
  if (loading_.has_value() && loading_->rules == all()) take_as_files(*std::move(loading_));
  return true;
}

// --- The files.

void Users::file_saved(UserFile as_read) {
  if (!in_log()) as_read.rules = all();
  take_as_files(std::move(as_read));
}

void Users::withhold(const std::string& name) {
  if (in_log() || of_files_.written.erase(name) == 0) return;
  of_files_.rules.erase(name);
  of_files_.rules.merge(initial_users());
  in_files_ = of_files_.rules != initial_users();
  changed_ = true;
}

void Users::take_as_files(UserFile users) {
  of_files_ = std::move(users);
  loading_.reset();
  ++file_updates_;
}

void Users::set_edited(const std::vector<std::string>& names) {
  edited_.clear();
  for (const std::string& name : names) {
    const auto rules = of_files_.rules.find(name);
    edited_[name] = rules == of_files_.rules.end()
                        ? nullptr
                        : std::make_shared<Account>(name, 0, rules->second);
  }
}

bool Users::edit_allows(std::string_view name, const Credential& credential) const {
  const auto edited = edited_.find(name);
  if (edited == edited_.end()) return true;
  return edited->second != nullptr &&
         edited->second->user().accepts(credential, password_.current());
}

// --- The mark.

bool Users::forget_mark() {
  if (in_log() || !marked_) return false;
  set_mark(false);
  return true;
}

// On the log's thread, so that at the leader the mark is on disk before the record.
void Users::set_mark(bool marked) {
  marked_ = marked;
  auto status = std::make_shared<absl::Status>();
  host_.run(
      Lane::kWal,
      [&files = host_.file_system(), directory = options_.data_dir, marked, status] {
        *status = marked ? storage::put_users_mark(files, directory)
                         : storage::remove_users_mark(files, directory);
      },
      [this, marked, status] {
        if (status->ok() || !marked) return;
        marked_ = false;  // the next change tries again
        host_.log(LogLevel::kWarning,
                  base::concat("cannot create the file has-users in the data directory, so the "
                               "configuration's users will apply while the next start loads: ",
                               status->message()));
      });
}

// --- Changing.

void Users::change(std::string_view rows) {
  changed_ = true;
  keys_.change({.kind = storage::EffectKind::kChange,
                .database = storage::kSystemDatabase,
                .type = storage::ValueType::kHash,
                .raw = true,
                .key = storage::kUsersKey,
                .value = rows});
}

void Users::put_row(std::string_view name, Row row) {
  std::string value(sizeof(row.id), '\0');
  storage::store_little_endian(value.data(), row.id);
  value += row.rules;
  std::string rows;
  storage::begin_put(rows);
  storage::append_row({.name = name, .value = value}, storage::RowTail::kValue, rows);
  change(rows);
}

void Users::seed(const UserRules& users) {
  if (entry() != nullptr) return;
  for (const auto& [name, rules] : users) put_row(name, {0, rules});
}

void Users::put(std::string_view name, std::string_view stored_rules) {
  seed();
  const std::optional<Row> row = row_of(name);
  put_row(name, {row.has_value() ? row->id : host_.random() | 1, stored_rules});
}

bool Users::remove(std::string_view name) {
  if (!row_of(name).has_value()) return false;
  seed();
  std::string rows;
  storage::begin_take(rows);
  storage::append_row({.name = name}, storage::RowTail::kNothing, rows);
  change(rows);
  return true;
}

void Users::end_logins(std::string_view name) {
  const std::optional<Row> row = row_of(name);
  CHECK(row.has_value());
  put_row(name, {host_.random() | 1, row->rules});
}

void Users::replace_all(const UserRules& users) {
  seed();
  UserRules others = all();
  for (const auto& [name, rules] : users) {
    const auto present = others.extract(name);
    if (present.empty() || present.mapped() != rules) put(name, rules);
  }
  for (const auto& [name, rules] : others) remove(name);
}

}  // namespace kvorum::server
