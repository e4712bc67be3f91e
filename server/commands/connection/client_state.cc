// What a client tells about itself and its connection, and CLIENT PAUSE and UNBLOCK.
#include <memory>
#include <utility>

#include "base/text.h"
#include "server/cluster/commands/handlers.h"
#include "server/commands/command_help.h"
#include "server/commands/connection/client_line.h"
#include "server/commands/connection/handlers.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/session/session.h"

namespace kvorum::server {
namespace {

// For the subcommands that take ON or OFF.
void set_switch(CommandContext& context, bool& setting) {
  const bool on = is_word(context.arguments[2], "on");
  if (!on && !is_word(context.arguments[2], "off")) return context.reply.error(kSyntaxError);
  setting = on;
  context.reply.ok();
}

// The leader may serve the other client at this very moment. So the reply waits until it is known
// which came first; inside MULTI, where nothing waits, it says that the leader was asked.
void unblock_forwarded(CommandContext& context, Session& other, bool with_error) {
  Node& node = context.node;
  node.cluster_interface().forwarded().unblock(other, with_error);
  const bool asked = other.forwarding.leader_wait.unblock != LeaderWait::Unblock::kNo;
  if (!asked || context.session.inside.any()) return context.reply.integer(asked ? 1 : 0);
  auto blocked = std::make_unique<Blocked>();
  blocked->unblockable = false;
  blocked->try_finish = [&node, id = other.id,
                         before = other.forwarding.leader_wait.unblocked](Session& self) {
    const auto row = node.sessions().find(id);
    const LeaderWait* wait =
        row == node.sessions().end() ? nullptr : &row->second->forwarding.leader_wait;
    if (wait != nullptr && wait->unblock != LeaderWait::Unblock::kNo) return false;
    self.writer().integer(wait != nullptr && wait->unblocked != before ? 1 : 0);
    return true;
  };
  node.waits().block(context.session, std::move(blocked));
}

}  // namespace

// CLIENT CAPA capability [capability ...]
void client_capa_command(CommandContext& context) {
  for (const std::string_view capability : context.arguments.subspan(2)) {
    if (is_word(capability, "redirect")) context.session.settings.capability_redirect = true;
  }
  context.reply.ok();
}

// CLIENT CONSISTENCY LINEARIZABLE|SESSION|PREFIX
void client_consistency_command(CommandContext& context) {
  const auto level = parse_consistency(base::lower(context.arguments[2]));
  if (!level.has_value()) {
    context.reply.error("ERR the consistency must be LINEARIZABLE, SESSION or PREFIX");
    return;
  }
  context.session.settings.consistency = *level;
  context.reply.ok();
}

// CLIENT GETNAME
void client_getname_command(CommandContext& context) {
  if (context.session.name.empty()) {
    context.reply.null();
  } else {
    context.reply.bulk(context.session.name);
  }
}

// CLIENT IMPORT-SOURCE ON|OFF, as Valkey answers with `import-mode no`.
void client_import_source_command(CommandContext& context) {
  if (is_word(context.arguments[2], "off")) return context.reply.ok();
  context.reply.error("ERR Server is not in import mode");
}

// CLIENT NO-EVICT ON|OFF
void client_no_evict_command(CommandContext& context) {
  set_switch(context, context.session.settings.no_evict);
}

// CLIENT NO-TOUCH ON|OFF
void client_no_touch_command(CommandContext& context) {
  set_switch(context, context.session.settings.no_touch);
}

// CLIENT PAUSE timeout [WRITE|ALL]
void client_pause_command(CommandContext& context) {
  const resp::Arguments& arguments = context.arguments;
  ClientPause::Mode mode = ClientPause::Mode::kAll;
  if (arguments.size() > 4) {
    reply_subcommand_syntax(context);
    return;
  }
  if (arguments.size() == 4) {
    if (is_word(arguments[3], "write")) {
      mode = ClientPause::Mode::kWrite;
    } else if (!is_word(arguments[3], "all")) {
      context.reply.error("ERR CLIENT PAUSE mode must be WRITE or ALL");
      return;
    }
  }
  int64_t timeout_ms = 0;
  if (!read_timeout_ms(context, arguments[2], timeout_ms)) return;
  constexpr int64_t kLongestMs = int64_t{1} << 50;  // so that microseconds do not overflow
  pause_all_nodes(context, mode, std::min(timeout_ms, kLongestMs) * 1000);
}

// CLIENT QUORUM n|MAJORITY|ALL
void client_quorum_command(CommandContext& context) {
  const auto quorum = replication::WriteQuorum::parse(base::lower(context.arguments[2]));
  if (!quorum.has_value()) {
    context.reply.error("ERR the quorum must be a positive number, MAJORITY or ALL");
    return;
  }
  const size_t voters = context.node.cluster_status().voters;
  if (quorum->needed(voters) > voters) {
    context.reply.error(base::concat("ERR a quorum of ", quorum->text(),
                                     " cannot be reached: the cluster has only ", voters,
                                     voters == 1 ? " voter" : " voters"));
    return;
  }
  context.session.settings.write_quorum = *quorum;
  context.reply.ok();
}

// CLIENT REPLY ON|OFF|SKIP
void client_reply_command(CommandContext& context) {
  const std::string_view mode = context.arguments[2];
  ReplyMode& current = context.session.reply_mode;
  if (is_word(mode, "on")) {
    current = ReplyMode::kOn;
    context.reply.ok();
  } else if (is_word(mode, "off")) {
    current = ReplyMode::kOff;
  } else if (is_word(mode, "skip")) {
    if (current != ReplyMode::kOff) current = ReplyMode::kSkipNext;
  } else {
    context.reply.error(kSyntaxError);
  }
}

// CLIENT ROLLBACK ON|OFF
void client_rollback_command(CommandContext& context) {
  set_switch(context, context.session.settings.rolls_back);
}

// CLIENT SETINFO LIB-NAME|LIB-VER value
void client_setinfo_command(CommandContext& context) {
  const std::string_view option = context.arguments[2], value = context.arguments[3];
  const bool name = is_word(option, "lib-name");
  if (!name && !is_word(option, "lib-ver")) {
    context.reply.error(base::concat("ERR Unrecognized option '", option, "'"));
    return;
  }
  if (!valid_client_word(value)) {
    context.reply.error(
        base::concat("ERR ", option, " cannot contain spaces, newlines or special characters."));
    return;
  }
  if (refuse_long_client_word(context, value)) return;
  (name ? context.session.library_name : context.session.library_version) = value;
  context.reply.ok();
}

// CLIENT SETNAME connection-name
void client_setname_command(CommandContext& context) {
  const std::string_view name = context.arguments[2];
  if (!valid_client_word(name)) {
    context.reply.error(kInvalidClientName);
    return;
  }
  if (refuse_long_client_word(context, name)) return;
  context.session.name = name;
  context.reply.ok();
}

// CLIENT UNBLOCK client-id [TIMEOUT|ERROR]
void client_unblock_command(CommandContext& context) {
  const resp::Arguments& arguments = context.arguments;
  bool with_error = false;
  if (arguments.size() > 4) {
    reply_subcommand_syntax(context);
    return;
  }
  if (arguments.size() == 4) {
    with_error = is_word(arguments[3], "error");
    if (!with_error && !is_word(arguments[3], "timeout")) {
      context.reply.error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
      return;
    }
  }
  int64_t id = 0;
  if (!read_integer(context, arguments[2], id)) return;
  if (pass_on_to_clients_node(context, static_cast<uint64_t>(id))) return;
  const auto& sessions = context.node.sessions();
  const auto row = sessions.find(static_cast<uint64_t>(id));
  if (row != sessions.end() && row->second->waits_for == nullptr &&
      row->second->blocked_anywhere()) {
    return unblock_forwarded(context, *row->second, with_error);
  }
  const bool waits = row != sessions.end() && row->second->state() == SessionState::kBlocked &&
                     row->second->waits_for->unblockable;
  // The write that has ended its wait may not be committed yet.
  if (!waits) return reply_after_fence(context, 0);
  context.node.waits().unblock(*row->second, with_error);
  context.reply.integer(1);
}

// CLIENT UNPAUSE
void client_unpause_command(CommandContext& context) { unpause_all_nodes(context); }

}  // namespace kvorum::server
