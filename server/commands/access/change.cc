// ACL SETUSER, DELUSER, LOAD and SAVE.
#include <algorithm>
#include <array>
#include <string>

#include "base/text.h"
#include "server/commands/access/handlers.h"
#include "server/commands/access/user_lines.h"
#include "server/engine/access/access.h"
#include "server/engine/access/password.h"
#include "server/engine/node.h"
#include "server/engine/users_to_load.h"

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

// False if it has replied with an error.
bool change_user(CommandContext& context, std::string_view name, resp::Arguments rules) {
  Access& access = context.node.access();
  const RuleContext rule_context = access.users().rule_context();
  const std::shared_ptr<Account> account = shown_users(context).find(name);
  User user = account != nullptr ? account->user() : User(rule_context);
  const std::string& requirepass = context.node.options().values().requirepass;
  if (const std::optional<RuleError> error = user.apply(rules, rule_context, requirepass)) {
    context.reply.error(error_of_setuser(*error));
    return false;
  }
  access.users().put(name, user.stored_text());
  access.refresh(&context.session);
  return true;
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

void set_default_password(CommandContext& context, std::string_view password) {
  const std::string rule =
      password.empty() ? "nopass" : base::concat("#", hex_of_password(hash_password(password)));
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
  int64_t removed = 0;
  base::LongLoop loop;
  for (const std::string_view name : names) {
    removed += users.remove(name) ? 1 : 0;
    loop.step();
  }
  context.node.access().refresh(&context.session);
  context.reply.integer(removed);
}

// ACL LOAD
void acl_load_command(CommandContext& context) {
  const absl::StatusOr<UserRules> users = users_to_load(context.node, context.session);
  if (!users.ok()) return context.reply.error(base::concat("ERR ", users.status().message()));
  context.node.access().users().replace_all(*users);
  context.node.access().refresh(&context.session);
  context.reply.ok();
}

// ACL SAVE
void acl_save_command(CommandContext& context) {
  const std::string& path = context.node.options().values().aclfile;
  if (path.empty()) return context.reply.error(base::concat("ERR ", kNoUserFile));
  if (!context.node.loaded()) {
    return context.reply.error(context.node.cluster_interface().why_not_started());
  }
  std::string text;
  for (const std::string& line : user_lines(context)) text += base::concat(line, "\n");
  const absl::Status status = write_user_file(context.node.host().file_system(), path, text);
  if (status.ok()) return context.reply.ok();
  context.reply.error(
      base::concat("ERR There was an error trying to save the ACLs: ", status.message()));
}

}  // namespace kvorum::server
