// What a client tells about itself and its connection, and CLIENT PAUSE and UNBLOCK.
#include <memory>
#include <optional>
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

// A CLIENT UNBLOCK that cannot be answered at once. Its 1 shows that the other client was blocked,
// so it first waits until that is confirmed. And the leader may serve a forwarded command at this
// very moment, so it waits until it is known which came first.
struct LateUnblock {
  // Whether it has ended a wait; nullopt: not known yet.
  std::optional<bool> proceed(Node& node) {
    const auto row = node.sessions().find(id);
    if (row == node.sessions().end()) return false;
    Session& other = *row->second;
    const LeaderWait& at_leader = other.forwarding.leader_wait;
    if (unblocked_before.has_value()) {
      if (at_leader.unblock != LeaderWait::Unblock::kNo) return std::nullopt;
      return at_leader.unblocked != *unblocked_before;
    }
    if (other.wait_is_unconfirmed() && node.clock().monotonic_us() < confirm_until_us)
      return std::nullopt;
    if (at_leader.kind != LeaderWait::Kind::kNone) {
      unblocked_before = at_leader.unblocked;
      node.cluster_interface().forwarded().unblock(other, with_error);
      return std::nullopt;
    }
    if (!other.awaits_key_here() || other.closing()) return false;
    node.waits().unblock(other, with_error);
    return true;
  }

  uint64_t id = 0;
  bool with_error = false;
  int64_t confirm_until_us = 0;                   // monotonic; it has to work without a leader too
  std::optional<uint32_t> unblocked_before = {};  // set once the leader is asked
};

void unblock_late(CommandContext& context, uint64_t id, bool with_error) {
  Node& node = context.node;
  const int64_t patience_us = int64_t{1000} * node.options().values().election_timeout_ms;
  LateUnblock unblock{id, with_error, node.clock().monotonic_us() + patience_us};
  auto blocked = std::make_unique<Blocked>();
  blocked->unblockable = false;
  blocked->try_finish = [&node, unblock](Session& self) mutable {
    const std::optional<bool> ended = unblock.proceed(node);
    if (ended.has_value()) self.writer().integer(*ended ? 1 : 0);
    return ended.has_value();
  };
  if (!blocked->try_finish(context.session))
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
  if (row == sessions.end()) return reply_after_fence(context, 0);
  Session& other = *row->second;
  const bool forwarded = other.waits_for == nullptr && other.blocked_anywhere();
  const bool waits_here = other.state() == SessionState::kBlocked && other.waits_for->unblockable;
  // The write that has ended its wait may not be committed yet.
  if (!forwarded && !waits_here) return reply_after_fence(context, 0);
  // Inside MULTI nothing waits, so there the reply only says that the leader was asked.
  if ((forwarded || other.wait_is_unconfirmed()) && !context.session.inside.any())
    return unblock_late(context, other.id, with_error);
  if (forwarded) {
    context.node.cluster_interface().forwarded().unblock(other, with_error);
  } else {
    context.node.waits().unblock(other, with_error);
  }
  context.reply.integer(1);
}

// CLIENT UNPAUSE
void client_unpause_command(CommandContext& context) { unpause_all_nodes(context); }

}  // namespace kvorum::server
