// The subcommands of ACL that change no user.
#include <algorithm>
#include <vector>

#include "absl/strings/str_format.h"
#include "base/text.h"
#include "server/commands/access/handlers.h"
#include "server/commands/access/user_lines.h"
#include "server/commands/command_docs.h"
#include "server/engine/access/password.h"
#include "server/engine/arguments.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/replies/map_fields.h"

namespace kvorum::server {

namespace {

// Three pairs.
void reply_selector(resp::ReplyWriter& reply, const Selector& selector) {
  reply_field(reply, "commands", selector.commands_text());
  reply_field(reply, "keys", selector.keys_text());
  reply_field(reply, "channels", selector.channels_text());
}

void reply_denial(resp::ReplyWriter& reply, const DenialLog::Entry& entry, int64_t now_ms) {
  using Reason = Denial::Reason;
  constexpr std::string_view kPlaces[] = {"toplevel", "multi", "lua"};
  const DeniedAttempt& attempt = entry.attempt;
  reply.map(10);
  reply_field(reply, "count", static_cast<int64_t>(entry.count));
  reply_field(reply, "reason",
              attempt.reason == Reason::kCommand         ? "command"
              : attempt.reason == Reason::kChannel       ? "channel"
              : attempt.reason == Reason::kWrongPassword ? "auth"
                                                         : "key");
  reply_field(reply, "context", kPlaces[static_cast<size_t>(attempt.place)]);
  reply_field(reply, "object", attempt.object);
  reply_field(reply, "username", attempt.user);
  reply.bulk("age-seconds");
  reply.real(static_cast<double>(now_ms - entry.updated_ms) / 1000);
  reply_field(reply, "client-info", entry.client);
  reply_field(reply, "entry-id", static_cast<int64_t>(entry.id));
  reply_field(reply, "timestamp-created", entry.created_ms);
  reply_field(reply, "timestamp-last-updated", entry.updated_ms);
}

}  // namespace

// ACL CAT [category]
void acl_cat_command(CommandContext& context) {
  if (context.arguments.size() == 2) {
    context.reply.array(all_categories().size());
    for (const std::string_view category : all_categories()) context.reply.bulk(category);
    return;
  }
  const std::string_view wanted = context.arguments[2];
  if (context.arguments.size() > 3) {
    reply_subcommand_syntax(context);
    return;
  }
  const auto known = all_categories();
  if (std::find(known.begin(), known.end(), base::lower(wanted)) == known.end()) {
    context.reply.error(base::concat("ERR Unknown category '", wanted, "'"));
    return;
  }
  const size_t mark = context.reply.begin_array();
  size_t count = 0;
  const auto add = [&](const Command& command) {
    if (!has_category(command, wanted)) return;
    context.reply.bulk(command.name);
    ++count;
  };
  for (const Command* command : all_commands()) {
    add(*command);
    for (const Command& subcommand : command->subcommands) add(subcommand);
  }
  context.reply.end_array(mark, count);
}

// ACL DRYRUN username command [arg [arg ...]]
void acl_dryrun_command(CommandContext& context) {
  const std::string_view name = context.arguments[2];
  const std::shared_ptr<Account> account = shown_users(context).find(name);
  if (account == nullptr)
    return context.reply.error(base::concat("ERR User '", name, "' not found"));
  const resp::Arguments arguments = context.arguments.subspan(3);
  std::string error;
  const Command* command = context.node.commands().resolve(context.session, arguments, error);
  if (command == nullptr) error = base::concat("ERR Command '", arguments[0], "' not found");
  if (!error.empty()) return context.reply.error(error);
  const Denial denial = find_denial(context.node, *account, context.session, *command, arguments);
  if (!denial) return context.reply.ok();
  context.reply.bulk(denial_text(name, denial, /*names_object=*/true));
}

// ACL GENPASS [bits]
void acl_genpass_command(CommandContext& context) {
  constexpr int64_t kMaxBits = 4096;
  int64_t bits = 256;
  if (context.arguments.size() > 3) return reply_subcommand_syntax(context);
  if (context.arguments.size() == 3 && !read_integer(context, context.arguments[2], bits)) return;
  if (bits <= 0 || bits > kMaxBits) {
    return context.reply.error(
        "ERR ACL GENPASS argument must be the number of bits for the output password, a positive "
        "number up to 4096");
  }
  const auto digits = static_cast<size_t>(bits + 3) / 4;
  std::string password;
  while (password.size() < digits)
    password += absl::StrFormat("%016x", context.node.host().random());
  context.reply.bulk(std::string_view(password).substr(0, digits));
}

// ACL GETUSER username
void acl_getuser_command(CommandContext& context) {
  resp::ReplyWriter& reply = context.reply;
  const std::shared_ptr<Account> account = shown_users(context).find(context.arguments[2]);
  if (account == nullptr) return reply.null();
  const User user =
      account->user().with_own_password(context.node.access().users().password().current());
  reply.map(6);
  reply.bulk("flags");
  reply.set(user.flags().size());
  for (const std::string_view flag : user.flags()) reply.bulk(flag);
  reply.bulk("passwords");
  reply.array(user.passwords().size());
  for (const PasswordHash& hash : user.passwords()) reply.bulk(hex_of_password(hash));
  reply_selector(reply, user.selectors().front());
  reply.bulk("selectors");
  reply.array(user.selectors().size() - 1);
  for (const Selector& selector : std::span(user.selectors()).subspan(1)) {
    reply.map(3);
    reply_selector(reply, selector);
  }
}

// ACL LIST
void acl_list_command(CommandContext& context) {
  const std::vector<std::string> lines = user_lines(context);
  context.reply.array(lines.size());
  for (const std::string& line : lines) context.reply.bulk(line);
}

// ACL LOG [count | RESET]
void acl_log_command(CommandContext& context) {
  DenialLog& log = context.node.access().denials();
  int64_t wanted = 10;
  if (context.arguments.size() > 3) return reply_subcommand_syntax(context);
  if (context.arguments.size() == 3 && is_word(context.arguments[2], "reset")) {
    log.clear();
    return context.reply.ok();
  }
  if (context.arguments.size() == 3 && !read_integer(context, context.arguments[2], wanted)) return;
  const size_t count =
      std::min(static_cast<size_t>(std::max<int64_t>(wanted, 0)), log.entries().size());
  context.reply.array(count);
  for (size_t i = 0; i < count; ++i) {
    reply_denial(context.reply, log.entries()[i], context.node.clock().now_ms());
  }
}

// ACL USERS
void acl_users_command(CommandContext& context) {
  const UserRules users = shown_users(context).all();
  context.reply.array(users.size());
  for (const auto& [name, rules] : users) context.reply.bulk(name);
}

// ACL WHOAMI
void acl_whoami_command(CommandContext& context) {
  context.reply.bulk(user_name_of(context.session));
}

}  // namespace kvorum::server
