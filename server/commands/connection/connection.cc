// AUTH, HELLO, PING and the other commands about the connection itself.
#include <algorithm>
#include <optional>

#include "base/text.h"
#include "server/commands/connection/client_line.h"
#include "server/commands/connection/handlers.h"
#include "server/commands/server/handlers.h"
#include "server/engine/access/access.h"
#include "server/engine/access/password.h"
#include "server/engine/arguments.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/node.h"
#include "server/engine/persistence/cluster_storage.h"
#include "server/engine/replies/map_fields.h"
#include "server/engine/replies/monitor.h"
#include "server/engine/replies/pubsub.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/session/session.h"
#include "server/engine/session/transactions.h"

namespace kvorum::server {
namespace {

constexpr std::string_view kWrongPassword =
    "WRONGPASS invalid username-password pair or user is disabled.";

void note_failed_login(CommandContext& context, std::string_view user) {
  constexpr int64_t kSecond = 1'000'000;
  using Place = DeniedAttempt::Place;
  note_denied_attempt(
      context.node, context.session,
      {Denial::Reason::kWrongPassword,
       context.session.inside.any() ? Place::kTransaction : Place::kTopLevel,
       std::string(context.arguments[0]), std::string(user.substr(0, DenialLog::kMaxTextBytes))});
  Statistics& statistics = context.node.statistics();
  const int64_t now_us = context.node.clock().monotonic_us();
  if (statistics.denial_logged_us != 0 && now_us - statistics.denial_logged_us < kSecond) return;
  statistics.denial_logged_us = now_us;
  context.node.host().log(
      LogLevel::kWarning,
      base::concat("authentication failed for client ", context.session.connection.address, ", ",
                   statistics.denied_authentication, " failures in all"));
}

// A new or wiped member cannot tell a wrong password from a user that it has yet to get.
bool may_lack_users(Node& node) {
  if (node.access().users().in_log() || !node.cluster_interface().storage().has_peers()) {
    return false;
  }
  return !node.loaded() || node.access().logins().update_sure_until() <= 0;
}

// False if it has replied with an error.
bool authenticate(CommandContext& context, std::string_view user, std::string_view password) {
  Access& access = context.node.access();
  if (!access.users().known()) return fail_with(context, why_users_unknown(context.node));
  const Credential credential{Evidence::kPassword, hash_password(password)};
  if (access.logins().log_in(context.session, user, credential)) return true;
  if (!access.logins().knows_cluster_login() ||
      (user != kDefaultUser && may_lack_users(context.node))) {
    return fail_with(context, why_users_unknown(context.node));
  }
  note_failed_login(context, user);
  return fail_with(context, kWrongPassword);
}

bool default_needs_no_password(Node& node) {
  Users& users = node.access().users();
  const std::shared_ptr<Account> account = users.known() ? users.find(kDefaultUser) : nullptr;
  return account != nullptr && !account->user().needs_password(users.password().current());
}

struct HelloRequest {
  std::optional<int64_t> protocol;
  bool has_password = false, has_name = false;
  std::string_view user, password, name;
};

// False if it has replied with an error.
bool read_hello(CommandContext& context, HelloRequest& request) {
  const resp::Arguments& arguments = context.arguments;
  if (arguments.size() >= 2) {
    int64_t version = 0;
    if (!read_integer(context, arguments[1], version,
                      "ERR Protocol version is not an integer or out of range")) {
      return false;
    }
    if (version < 2 || version > 3) {
      return fail_with(context, "NOPROTO unsupported protocol version");
    }
    request.protocol = version;
  }
  for (size_t i = 2; i < arguments.size(); ++i) {
    const size_t more = arguments.size() - 1 - i;
    if (base::equal_ignoring_case(arguments[i], "auth") && more >= 2) {
      request.has_password = true;
      request.user = arguments[++i];
      request.password = arguments[++i];
    } else if (base::equal_ignoring_case(arguments[i], "setname") && more >= 1) {
      request.has_name = true;
      request.name = arguments[++i];
      if (!valid_client_word(request.name)) return fail_with(context, kInvalidClientName);
      if (refuse_long_client_word(context, request.name)) return false;
    } else {
      return fail_with(context,
                       base::concat("ERR Syntax error in HELLO option '", arguments[i], "'"));
    }
  }
  return true;
}

}  // namespace

// AUTH [username] password
void auth_command(CommandContext& context) {
  if (context.arguments.size() > 3) {
    context.reply.error(kSyntaxError);
    return;
  }
  if (context.arguments.size() == 2) {
    if (default_needs_no_password(context.node) &&
        context.node.access().logins().knows_cluster_login()) {
      context.reply.error(
          "ERR AUTH <password> called without any password configured for the default user. Are "
          "you sure your configuration is correct?");
      return;
    }
    if (authenticate(context, "default", context.arguments[1])) context.reply.ok();
    return;
  }
  if (authenticate(context, context.arguments[1], context.arguments[2])) context.reply.ok();
}

// HELLO [protover [AUTH username password] [SETNAME clientname]]
void hello_command(CommandContext& context) {
  HelloRequest request;
  if (!read_hello(context, request)) return;
  if (request.has_password && !authenticate(context, request.user, request.password)) return;
  Session& session = context.session;
  if (!session.authenticated && !context.node.access().users().known()) {
    return context.reply.error(why_users_unknown(context.node));
  }
  if (!session.authenticated) {
    context.reply.error(
        "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO "
        "AUTH "
        "<user> <pass> option can be used to authenticate the client and select the RESP protocol "
        "version at the same time");
    return;
  }
  if (request.has_name) session.name = request.name;
  if (request.protocol) {
    session.protocol = *request.protocol == 3 ? resp::Protocol::kResp3 : resp::Protocol::kResp2;
  }
  resp::ReplyWriter reply = session.writer();  // in the protocol just chosen
  const std::string& zone = context.node.options().values().availability_zone;
  reply.map(zone.empty() ? 7 : 8);
  reply_field(reply, "server", "redis");
  reply_field(reply, "version", context.node.options().values().redis_version);
  reply_field(reply, "proto", static_cast<int64_t>(session.protocol));
  reply_field(reply, "id", static_cast<int64_t>(session.id));
  reply_field(reply, "mode", context.node.appears_as_redis_cluster() ? "cluster" : "standalone");
  reply_field(reply, "role",
              context.node.is_witness()           ? "witness"
              : context.node.appears_as_replica() ? "replica"
                                                  : "master");
  reply.bulk("modules");
  module_list_command(context);
  if (zone.empty()) return;
  reply_field(reply, "availability_zone", zone);
}

// PING [message]
void ping_command(CommandContext& context) {
  if (context.arguments.size() > 2) {
    reply_wrong_arity(context);
    return;
  }
  const bool has_message = context.arguments.size() == 2;
  if (context.session.subscriptions.any() && context.session.protocol == resp::Protocol::kResp2) {
    context.reply.array(2);
    context.reply.bulk("pong");
    context.reply.bulk(has_message ? context.arguments[1] : "");
  } else if (has_message) {
    context.reply.bulk(context.arguments[1]);
  } else {
    context.reply.simple_string("PONG");
  }
}

// ECHO message
void echo_command(CommandContext& context) { context.reply.bulk(context.arguments[1]); }

// QUIT
void quit_command(CommandContext& context) {
  context.reply.ok();
  context.session.close_when_sent();
}

// RESET
void reset_command(CommandContext& context) {
  Session& session = context.session;
  context.node.monitors().remove(session);
  context.node.tracking().disable(session);
  context.node.transactions().discard(session);
  context.node.cluster_interface().forwarded().unwatch(session);
  if (session.subscriptions.any()) {
    context.node.pubsub().forget(session);
    context.node.cluster_interface().messages().order_subscriptions(session, /*added=*/false);
  }
  session.database = 0;
  session.protocol = resp::Protocol::kResp2;
  session.reply_mode = ReplyMode::kOn;
  session.name.clear();
  session.settings = {};
  session.regions = {};
  context.node.access().logins().begin(session);
  session.writer().simple_string("RESET");
}

}  // namespace kvorum::server
