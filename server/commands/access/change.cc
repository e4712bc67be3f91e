// ACL SETUSER, DELUSER, LOAD and SAVE.
#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "base/text.h"
#include "server/cluster/commands/handlers.h"
#include "server/cluster/settings/edit_applier.h"
#include "server/cluster/settings/withdrawn_logins.h"
#include "server/commands/access/handlers.h"
#include "server/commands/access/user_lines.h"
#include "server/engine/access/access.h"
#include "server/engine/access/login_change.h"
#include "server/engine/access/password.h"
#include "server/engine/access/safe_login.h"
#include "server/engine/arguments.h"
#include "server/engine/dispatch/users_to_load.h"
#include "server/engine/node.h"
#include "storage/disk/whole_file.h"
#include "storage/keyspace/users_key.h"

namespace kvorum::server {

namespace {

// Client libraries put errors into their logs, so a password is not repeated.
std::string error_of_setuser(const RuleError& error) {
  constexpr size_t kShownBytes = 256;
  std::string rule = error.rule.substr(0, kShownBytes);
  if (error.kind == RuleError::Kind::kTooLarge) return base::concat("ERR ", error.reason);
  if (error.kind == RuleError::Kind::kOpenSelector) {
    return base::concat("ERR Unmatched parenthesis in acl selector starting at '", rule, "'.");
  }
  if (rule.starts_with('<')) rule = "<(redacted)";
  return base::concat("ERR Error in ACL SETUSER modifier '", rule, "': ", error.reason);
}

// Users are exempt from maxmemory, and a node holds their rules several times.
bool users_have_room(Node& node, size_t more_bytes) {
  const uint64_t limit = node.options().values().memory_limit;
  const storage::Entry* users = storage::find_users(node.keyspace());
  return limit == 0 || users == nullptr || users->value_bytes() + more_bytes <= limit / 50;
}

// False if it has replied with an error.
bool check_first_login(CommandContext& context) {
  Node& node = context.node;
  const std::string why = why_no_first_login(node.options().values(), node.access().users(),
                                             node.cluster_status().members);
  return why.empty() || fail_with(context, base::concat("ERR ", why));
}

// False if it has replied with an error.
bool check_passwords(CommandContext& context, std::string_view name, std::string_view rules) {
  const std::shared_ptr<Account> account = context.node.access().users().find(name);
  const std::string_view before = account == nullptr ? std::string_view() : account->stored_rules();
  const std::string why = why_new_placeholder(name, before, rules);
  return why.empty() || fail_with(context, base::concat("ERR ", why));
}

void finish_login_change(CommandContext& context, const LoginsOfUsers& before) {
  context.node.access().refresh(&context.session);
  note_withdrawn_logins(context.node, before);
}

// False if it has replied with an error.
bool change_user(CommandContext& context, std::string_view name, resp::Arguments rules) {
  Access& access = context.node.access();
  const RuleContext rule_context = access.users().rule_context();
  const std::shared_ptr<Account> account = shown_users(context).find(name);
  User user = account != nullptr ? account->user() : User(rule_context);
  const Requirepass requirepass = access.users().password().current();
  if (const std::optional<RuleError> error = user.apply(rules, rule_context, requirepass)) {
    return fail_with(context, error_of_setuser(*error));
  }
  const std::string stored = user.stored_text();
  if (!check_first_login(context) || !check_passwords(context, name, stored)) return false;
  const size_t old_bytes = account == nullptr ? 0 : account->stored_rules().size();
  if (stored.size() > old_bytes && !users_have_room(context.node, stored.size() - old_bytes)) {
    return fail_with(context, "OOM all users together may take at most 2 % of memory-limit");
  }
  const LoginsOfUsers before = logins_of_users(context.node, {std::string(name)});
  access.users().put(name, stored);
  finish_login_change(context, before);
  return true;
}

// The format of the file has no quotes: in a selector, a pattern that ends with ")" is read as the
// selector's end. With such a file the node would not start, or ACL LOAD would give other rights.
absl::Status check_file_reads_back(Node& node, std::string_view text) {
  const Options& options = node.options().values();
  if (text.size() > kMaxUserFileBytes) {
    return absl::InvalidArgumentError(
        base::concat("the file would be longer than ", kMaxUserFileBytes >> 20, " MiB"));
  }
  const Users& users = node.access().users();
  const absl::StatusOr<UserFile> read = parse_user_file(text, options, users.rule_context());
  const auto selectors = [](std::string_view rules) {
    const User user = User::from_stored(rules);
    std::vector<std::string> texts;
    for (const Selector& each : user.selectors()) texts.push_back(each.text());
    return texts;
  };
  constexpr std::string_view kHint = "in a selector, no pattern may end with ')'";
  if (!read.ok()) {
    return absl::InvalidArgumentError(base::concat("the file could not be loaded again (", kHint,
                                                   "): ", read.status().message()));
  }
  base::LongLoop loop;
  for (const auto& [name, rules] : users.all()) {
    loop.step_over(rules.size());
    if (selectors(rules) == selectors(read->rules.at(name))) continue;
    return absl::InvalidArgumentError(
        base::concat("the file would give user ", name, " other rights (", kHint, ")"));
  }
  return absl::OkStatus();
}

}  // namespace

// ACL SETUSER username [rule [rule ...]]
void acl_setuser_command(CommandContext& context) {
  const std::string_view name = context.arguments[2];
  if (const std::string_view error = check_user_name(name); !error.empty()) {
    return context.reply.error(base::concat("ERR ", error));
  }
  if (change_user(context, name, context.arguments.subspan(3))) context.reply.ok();
}

void set_cluster_login(CommandContext& context) {
  Access& access = context.node.access();
  ClusterPassword& password = access.users().password();
  const LoginChange change = read_login_change(context.arguments);
  const LoginsOfUsers before = logins_of_users(context.node, {std::string(kDefaultUser)});
  if (change.sets_password && (change.by_hash || password.is_shared())) {
    set_cluster_password(context.node, change.password);
  } else if (change.overlap_s.has_value() && password.in_log()) {
    password.limit_overlap(*change.overlap_s);
  }
  finish_login_change(context, before);
  // As in Redis, requirepass replaces the passwords that ACL rules have given the default user.
  if (!change.sets_password || !access.users().default_has_own_password()) return;
  const std::string rule =
      change.password ? base::concat("#", hex_of_password(*change.password)) : "nopass";
  std::ignore =
      change_user(context, kDefaultUser, std::array<std::string_view, 2>{"resetpass", rule});
}

// ACL DELUSER username [username ...]
void acl_deluser_command(CommandContext& context) {
  const resp::Arguments names = context.arguments.subspan(2);
  if (std::ranges::count(names, kDefaultUser) != 0) {
    return context.reply.error("ERR The 'default' user cannot be removed");
  }
  Users& users = shown_users(context);
  const LoginsOfUsers before =
      logins_of_users(context.node, std::vector<std::string>(names.begin(), names.end()));
  int64_t removed = 0;
  base::LongLoop loop;
  for (const std::string_view name : names) {
    removed += users.remove(name) ? 1 : 0;
    loop.step();
  }
  finish_login_change(context, before);
  context.reply.integer(removed);
}

// ACL LOAD
void acl_load_command(CommandContext& context) {
  const absl::StatusOr<UserRules> users = users_to_load(context.node, context.session);
  if (!users.ok()) return context.reply.error(base::concat("ERR ", users.status().message()));
  if (!check_first_login(context)) return;
  base::LongLoop loop;
  for (const auto& [name, rules] : *users) {
    if (!check_passwords(context, name, rules)) return;
    loop.step_over(rules.size());
  }
  std::vector<std::string> names;
  for (const auto& [name, rules] : context.node.access().users().all()) names.push_back(name);
  const LoginsOfUsers before = logins_of_users(context.node, names);
  Users& logged = context.node.access().users();
  logged.replace_all(*users);
  // The client's node takes its file as loaded when it sees a change of the users, so there has to
  // be one even if all are equal. See Users::file_is_loading().
  if (!users->empty()) logged.put(users->begin()->first, users->begin()->second);
  finish_login_change(context, before);
  context.reply.ok();
}

// ACL SAVE
void acl_save_command(CommandContext& context) {
  const std::string& path = context.node.options().values().aclfile;
  if (path.empty()) return context.reply.error(base::concat("ERR ", kNoUserFile));
  if (!context.node.loaded()) {
    return context.reply.error(context.node.cluster_interface().why_not_serving());
  }
  if (!may_overwrite_file(context, /*of_users=*/true)) return;
  std::string text;
  for (const std::string& line : user_lines(context)) text += base::concat(line, "\n");
  absl::Status status = check_file_reads_back(context.node, text);
  if (status.ok()) status = storage::replace_file(context.node.host().file_system(), path, text);
  if (status.ok()) {
    note_saved_users(context.node, text);
    return context.reply.ok();
  }
  context.reply.error(
      base::concat("ERR There was an error trying to save the ACLs: ", status.message()));
}

}  // namespace kvorum::server
