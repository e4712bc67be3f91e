// The ACL users in effect at this node. They come from the log: a hash in the system database,
// which is replicated, undone, saved and restored like any key. Until the log has users, those of
// the node's aclfile or configuration (the *files*) apply. Belongs to the loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "server/engine/access/account.h"
#include "server/engine/access/cluster_password.h"
#include "server/engine/access/user_files.h"
#include "server/engine/host/host.h"
#include "server/engine/keys/key_access.h"
#include "server/engine/options/options.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class Users {
 public:
  Users(const TaskContext& task, KeyAccess& keys, CommandLookup::Find find_command,
        ClusterPassword::ReadIncarnation incarnation);

  // Reads the files that the options name. Call it before the data is loaded.
  [[nodiscard]] absl::Status open();
  [[nodiscard]] RuleContext rule_context() const;

  [[nodiscard]] bool in_log() const { return stamp_.has_value(); }
  // That of the users that follow requirepass.
  [[nodiscard]] ClusterPassword& password() { return password_; }
  [[nodiscard]] const ClusterPassword& password() const { return password_; }
  // Equal at two nodes only if their keyspaces have the same users and password. Never 0.
  [[nodiscard]] uint64_t revision() const {
    if (!in_log() && !password_.in_log()) return 1;
    return std::max(stamp_.value_or(storage::Stamp()).hlc, password_.changed_hlc()).value() + 2;
  }
  // True if the files defined more than the unchanged default user at startup.
  [[nodiscard]] bool in_files() const { return in_files_; }
  // False: the log has users, but they are not loaded, or an edit of the files is about to change
  // them. Nobody can log in.
  [[nodiscard]] bool known() const { return in_log() ? !awaits_edit_ : !marked_; }

  // --- The files.
  // The users in the files, as this node last read or wrote them.
  [[nodiscard]] const UserFile& of_files() const { return of_files_; }
  // How many times ACL LOAD or ACL SAVE has replaced of_files().
  [[nodiscard]] uint64_t file_updates() const { return file_updates_; }
  // For ACL SAVE. `as_read`: the saved file parsed back, with requirepass as a fixed password.
  void file_saved(UserFile as_read);
  // For ACL LOAD. `users` become of_files() once the log has them.
  void file_is_loading(UserFile users) { loading_ = std::move(users); }
  // While the log has no users: this one of the files is not in force, and does not seed the log.
  void withhold(const std::string& name);
  // Names the users that were edited in the files, and are not yet updated in the log.
  void set_edited(const std::vector<std::string>& names);
  void set_awaits_edit(bool awaits) { awaits_edit_ = awaits; }
  // False if a pending edit (see set_edited()) deletes the user or rejects this credential.
  [[nodiscard]] bool edit_allows(std::string_view name, const Credential& credential) const;

  // Null if there is no such user.
  [[nodiscard]] std::shared_ptr<Account> find(std::string_view name);
  [[nodiscard]] UserRules all() const;
  // True if a rule in the log has given the default user a password in place of requirepass.
  [[nodiscard]] bool default_has_own_password();

  // Call it whenever the keyspace may have changed. True if the users or password() have changed.
  [[nodiscard]] bool refresh();
  // Removes the data directory's "log has users" marker if the log has none, as after a rollback.
  // True if removed: known() holds again. REQUIRES: the node has all committed records.
  [[nodiscard]] bool forget_mark();

  // --- Changes, added to the open record. The first one *seeds* the log with the files' users.
  // REQUIRES: this node leads.
  void seed() { seed(of_files_.rules); }
  void seed(const UserRules& users);
  void put(std::string_view name, std::string_view stored_rules);
  bool remove(std::string_view name);        // false: there is no such user
  void replace_all(const UserRules& users);  // logs only the users that differ
  // Closes its connections at all nodes, as if it were removed and added. REQUIRES: it is in the
  // log.
  void end_logins(std::string_view name);

 private:
  struct Row {
    uint64_t id = 0;
    std::string_view rules;
  };
  using Accounts = std::map<std::string, std::shared_ptr<Account>, std::less<>>;

  [[nodiscard]] const storage::Entry* entry() const;
  [[nodiscard]] std::optional<Row> row_of(std::string_view name) const;
  void put_row(std::string_view name, Row row);
  void change(std::string_view rows);
  void set_mark(bool marked);
  void take_as_files(UserFile users);

  Host& host_;
  const Options& options_;
  KeyAccess& keys_;
  const CommandLookup::Find find_command_;
  ClusterPassword password_;
  UserFile of_files_;
  bool in_files_ = false;
  uint64_t file_updates_ = 0;
  std::optional<UserFile> loading_;
  Accounts edited_;  // as the files have them; null: deleted
  bool awaits_edit_ = false;
  bool marked_ = false;                  // see storage/log/users_mark.h
  bool changed_ = false;                 // in the open record, whose stamp stays the same
  std::optional<storage::Stamp> stamp_;  // of the hash
  // Accounts cached since the last ACL change, and before it. Unchanged ones are reused from
  // earlier_, so that changing one user does not parse all others again.
  Accounts accounts_, earlier_;
};

}  // namespace kvorum::server
