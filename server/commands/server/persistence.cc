// Snapshots and backups on request, and SHUTDOWN.
#include "server/engine/persistence/persistence.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/text.h"
#include "server/cluster/commands/handlers.h"
#include "server/commands/server/handlers.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/persistence/dump.h"
#include "server/engine/persistence/shut_down.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {
namespace {

// False if it has replied with the error.
bool has_begun(CommandContext& context, const absl::Status& status) {
  if (status.ok()) return true;
  return fail_with(context, base::concat("ERR ", status.message()));
}

bool has_more_than_abort(resp::Arguments arguments) {
  return std::any_of(arguments.begin() + 1, arguments.end(),
                     [](std::string_view word) { return !is_word(word, "abort"); });
}

// The client waits until `try_finish` has replied and returns true. CLIENT UNBLOCK has no effect.
void block_until(CommandContext& context, std::function<bool(Session&)> try_finish) {
  auto blocked = std::make_unique<Blocked>();
  blocked->unblockable = false;
  blocked->try_finish = std::move(try_finish);
  blocked->on_timeout = [](Session&) {};
  context.node.waits().block(context.session, std::move(blocked));
}

}  // namespace

// SAVE
void save_command(CommandContext& context) {
  if (!has_begun(context, context.node.persistence().start_save())) return;
  const bool dumps = context.node.options().values().write_dump;
  block_until(context, [&node = context.node, dumps](Session& session) {
    Persistence& persistence = node.persistence();
    if (persistence.save_in_progress()) return false;
    if (dumps ? persistence.dump().outcome().ok() : persistence.last_snapshot_written()) {
      session.writer().ok();
    } else if (!persistence.last_snapshot_written()) {
      session.writer().error("ERR the snapshot could not be written: see the server log");
    } else {
      session.writer().error(base::concat("ERR the dump could not be written: ",
                                          persistence.dump().outcome().message()));
    }
    return true;
  });
}

// BGSAVE [SCHEDULE | CANCEL]
void bgsave_command(CommandContext& context) {
  if (context.arguments.size() == 2 && is_word(context.arguments[1], "cancel")) {
    if (context.node.persistence().cancel_save()) {
      return context.reply.simple_string("Background saving cancelled");
    }
    return context.reply.error("ERR Background saving is currently not in progress or scheduled");
  }
  if (context.arguments.size() > 2 ||
      (context.arguments.size() == 2 && !is_word(context.arguments[1], "schedule"))) {
    context.reply.error(kSyntaxError);
    return;
  }
  if (has_begun(context, context.node.persistence().start_save())) {
    context.reply.simple_string("Background saving started");
  }
}

// BGREWRITEAOF
void bgrewriteaof_command(CommandContext& context) {
  if (!context.node.role().holds_data) return context.reply.error(kWitnessHasNoKeys);
  if (context.node.persistence().snapshot_in_progress()) {
    context.reply.error("ERR Background append only file rewriting already in progress");
    return;
  }
  if (has_begun(context, context.node.persistence().start_snapshot())) {
    context.reply.simple_string("Background append only file rewriting started");
  }
}

// BACKUP path
void backup_command(CommandContext& context) {
  const std::string_view path = context.arguments[1];
  if (!path.starts_with('/') || path.find('\0') != std::string_view::npos) {
    context.reply.error("ERR BACKUP needs an absolute path, of a directory on this node's machine");
    return;
  }
  // Shared, as the client may disconnect before its backup is done.
  auto outcome = std::make_shared<std::optional<absl::Status>>();
  const absl::Status begun = context.node.persistence().start_backup(
      std::string(path), [outcome](const absl::Status& status) { *outcome = status; });
  if (!has_begun(context, begun)) return;
  block_until(context, [outcome](Session& session) {
    if (!outcome->has_value()) return false;
    if ((*outcome)->ok()) {
      session.writer().ok();
    } else {
      session.writer().error(base::concat("ERR ", (*outcome)->message()));
    }
    return true;
  });
}

// LASTSAVE
void lastsave_command(CommandContext& context) {
  context.reply.integer(context.node.persistence().figures().save.last_unix_s);
}

// SHUTDOWN [NOSAVE|SAVE] [NOW] [FORCE] [SAFE] [FAILOVER] [ABORT]
void shutdown_command(CommandContext& context) {
  bool save = false, no_save = false, force = false, safe = false, abort = false, now = false;
  for (const std::string_view word : context.arguments.subspan(1)) {
    if (is_word(word, "save")) {
      save = true;
    } else if (is_word(word, "nosave")) {
      no_save = true;
    } else if (is_word(word, "force")) {
      force = true;
    } else if (is_word(word, "safe")) {
      safe = true;
    } else if (is_word(word, "abort")) {
      abort = true;
    } else if (is_word(word, "now")) {
      now = true;
    } else if (!is_word(word, "failover")) {  // a leader always hands over
      context.reply.error(kSyntaxError);
      return;
    }
  }
  if ((save && no_save) || (abort && has_more_than_abort(context.arguments))) {
    context.reply.error(kSyntaxError);
    return;
  }
  if (abort) {
    if (context.node.shut_down().abort()) {
      context.reply.ok();
    } else {
      context.reply.error("ERR No shutdown in progress.");
    }
    return;
  }
  if (safe && !force && majority_needs_node(context.node)) {
    return context.reply.error(
        "ERR Errors trying to SHUTDOWN. Without this node, too few voters are left for a "
        "majority.");
  }
  // The client only gets a reply if the node does not stop after all.
  block_until(context, [&node = context.node](Session& session) {
    if (node.shut_down().in_progress()) return false;
    session.writer().error("ERR Errors trying to SHUTDOWN. Check logs.");
    return true;
  });
  context.node.shut_down().begin(save, force);
  if (now) context.node.shut_down().skip_long_waits();
}

}  // namespace kvorum::server
