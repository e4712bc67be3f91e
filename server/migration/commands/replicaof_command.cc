// REPLICAOF: begins and ends following a source. The leader decides.
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/text.h"
#include "server/cluster/commands/handlers.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/arguments.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/migration/commands/handlers.h"
#include "server/migration/core/migration.h"
#include "server/migration/feed/feed_id.h"

namespace kvorum::server {

namespace {

// Runs the command again once `ready`, at the node that leads then.
void repeat_replicaof_when(CommandContext& context, std::function<bool(Session&)> ready) {
  auto blocked = std::make_unique<Blocked>();
  blocked->command = &context.command;
  blocked->elsewhere.assign(context.arguments.begin(), context.arguments.end());
  blocked->unblockable = false;
  blocked->try_finish = std::move(ready);
  context.node.waits().block(context.session, std::move(blocked));
}

// False: this node cannot log it now, and has seen to the reply.
bool may_change_source(CommandContext& context) {
  Node& node = context.node;
  if (context.session.inside.any()) {
    return fail_with(context, "ERR Command not allowed inside a transaction");
  }
  if (node.tasks().may_write({.despite_pause = true})) return true;
  if (node.log().leading() && node.log().disk().full()) {
    return fail_with(context, "TRYAGAIN This node cannot write its log now. Ask again.");
  }
  repeat_replicaof_when(context, [&node](Session& /*session*/) {
    return !node.log().leading() || node.log().disk().full() ||
           node.tasks().may_write({.despite_pause = true});
  });
  return false;
}

// The cluster resumes without a copy, so the server must have had every write when it was promoted.
void follow_old_server(CommandContext& context, const std::string& address) {
  Migration& migration = migration_of(context.node);
  Source& source = migration.source();
  const auto ask_again = [&] {
    repeat_replicaof_when(context,
                          [&source](Session& /*session*/) { return !source.way_back().asking(); });
  };
  const auto refuse = [&](std::string_view why) {
    context.reply.error(base::concat(
        "ERR to go back, that server needs all writes of this cluster, but ", why,
        ". Do not flush this cluster. Pause its writes again, make that server a replica of this "
        "cluster's leader, which replaces that server's data, and continue at step 2 of "
        "docs/migrate/migrating.md, Go back"));
  };
  const std::optional<std::string> info = source.way_back().ask(address);
  if (!info.has_value()) return ask_again();
  const std::optional<SourcePosition> position = position_at_promotion(*info);
  const std::string_view feed_id = id_before_promotion(*info);
  if (!position.has_value() || !is_own_feed_id(context.node, feed_id)) {
    return context.reply.error(
        "ERR to go back, that server must answer INFO, and have been this cluster's replica until "
        "REPLICAOF NO ONE: see docs/migrate/migrating.md, Go back");
  }
  switch (migration.replicas().writes_at(feed_id, position->offset)) {
    case ReplicaWrites::kNotYetKnown:
      return ask_again();
    case ReplicaWrites::kLacksSome:
      return refuse("it lacks some");
    case ReplicaWrites::kUnknown:
      return refuse("this leader cannot tell what it has");
    case ReplicaWrites::kAll:
      source.go_back(address, *position);
      return context.reply.ok();
  }
}

void stop_following(CommandContext& context) {
  if (context.node.migration_status().follows_source()) {
    if (!may_change_source(context)) return;
    Source& source = migration_of(context.node).source();
    if (const std::string why = source.obstacle_to_ending(); !why.empty()) {
      return context.reply.error(base::concat("ERR ", why));
    }
    // At a follower the command otherwise moves leadership. Whoever means that would get a second
    // master beside the source.
    if (context.session.proxy.client != nullptr) {
      return context.reply.error(base::concat(
          "ERR this cluster follows a source, and only its leader ends that: send the command to ",
          cluster_of(context.node).leader_address(), ". To move leadership, send it FAILOVER"));
    }
    source.end();
  } else if (context.session.proxy.client == nullptr || context.session.inside.any()) {
    return become_leader(context);
  }
  context.keys.depend_on(context.node.log().last().lsn);
  context.reply.ok();
}

void start_over(CommandContext& context) {
  if (!may_change_source(context)) return;
  if (!context.node.migration_status().follows_source()) {
    return context.reply.error("ERR this cluster follows no source");
  }
  migration_of(context.node).source().start_over();
  context.reply.ok();
}

// Another node passes on what a Sentinel has told it, until it sees the address in the log.
void take_sentinels_order(CommandContext& context) {
  const auto address = join_address(context.arguments[1], context.arguments[2]);
  if (!address || !context.node.log().leading() ||
      !context.node.migration_status().follows_source()) {
    return context.reply.error("ERR this node is not the leader, or follows no source");
  }
  migration_of(context.node).source().visitors().want(*address);
  context.reply.ok();
}

}  // namespace

std::unique_ptr<LoopParticipant> make_migration(Node& node) {
  return std::make_unique<Migration>(node);
}

// REPLICAOF host port | REPLICAOF NO ONE | REPLICAOF START OVER
void replicaof_command(CommandContext& context) {
  const resp::Arguments arguments = context.arguments;
  if (cluster_of(context.node).requests().serves(context.session)) {
    return take_sentinels_order(context);
  }
  if (is_word(arguments[1], "no") && is_word(arguments[2], "one")) return stop_following(context);
  if (is_word(arguments[1], "start") && is_word(arguments[2], "over")) return start_over(context);
  const std::optional<std::string> address = join_address(arguments[1], arguments[2]);
  if (!address.has_value()) return context.reply.error("ERR Invalid master host or port");
  if (!may_change_source(context)) return;
  Source& source = migration_of(context.node).source();
  // A switchover by hand tells the other nodes to follow the new leader, which they do already.
  if (source.member_at(*address) == cluster_of(context.node).replica().leader()) {
    context.keys.depend_on(context.node.log().last().lsn);
    return context.reply.ok();
  }
  if (const std::string why = source.obstacle(*address); !why.empty()) {
    if (source.may_go_back(*address)) return follow_old_server(context, *address);
    return context.reply.error(base::concat("ERR ", why));
  }
  if (source.link() != nullptr && source.state()->address == *address) {
    context.keys.depend_on(context.node.log().last().lsn);
    return context.reply.simple_string("OK Already connected to specified master");
  }
  source.follow(*address);
  context.reply.ok();
}

}  // namespace kvorum::server
