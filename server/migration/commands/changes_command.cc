// CHANGES: the change stream (docs/develop/changes.md). Each node answers from its own log.
#include <array>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "base/text.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/forwarding/unsent_commands.h"
#include "server/engine/arguments.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/migration/commands/handlers.h"
#include "server/migration/core/migration.h"

namespace kvorum::server {

namespace {

struct ChangesArguments {
  ChangeRequest request;
  std::optional<int64_t> block_ms;  // 0: for ever
};

bool read_changes_options(CommandContext& context, ChangesArguments& given) {
  const resp::Arguments arguments = context.arguments;
  given.request.command = &context.command;
  given.request.max_bytes = context.node.options().values().max_reply_bytes;
  if (arguments.size() % 2 != 0) return fail_with(context, kSyntaxError);
  std::optional<int64_t> grace_ms;
  for (size_t i = 2; i < arguments.size(); i += 2) {
    const std::string_view value = arguments[i + 1];
    int64_t count = 0;
    if (is_word(arguments[i], "COUNT")) {
      if (!read_integer_between(context, value, 1, INT64_MAX, count)) return false;
      given.request.count = static_cast<uint64_t>(count);
    } else if (is_word(arguments[i], "GRACE")) {
      if (!read_integer_between(context, value, 0, INT64_MAX, grace_ms.emplace())) return false;
    } else if (is_word(arguments[i], "BLOCK")) {
      if (!read_timeout_ms(context, value, given.block_ms.emplace())) return false;
    } else if (is_word(arguments[i], "MATCH")) {
      given.request.pattern = value;
    } else if (is_word(arguments[i], "DB")) {
      if (!read_database(context, value, given.request.database.emplace())) return false;
    } else if (is_word(arguments[i], "FOR") && is_word(value, "SERVER")) {
      given.request.for_server = true;
    } else {
      return fail_with(context, kSyntaxError);
    }
  }
  // A server expires keys by its own clock, and would drop one whose renewal is still on its way.
  constexpr int64_t kGraceForServerMs = 86'400'000;
  given.request.grace_ms =
      static_cast<uint64_t>(grace_ms.value_or(given.request.for_server ? kGraceForServerMs : 0));
  return true;
}

// Answers at once if `finish` does, or else as soon as it does.
void wait_for_changes(CommandContext& context, const ChangesArguments& given,
                      std::function<bool(Session&)> finish,
                      std::function<void(Session&)> on_timeout) {
  Node& node = context.node;
  if (finish(context.session)) return;
  const int64_t timeout_ms = given.block_ms.value_or(node.options().values().write_timeout_ms);
  auto blocked = std::make_unique<Blocked>();
  if (timeout_ms != 0 && timeout_ms < INT64_MAX / 2000) {
    blocked->deadline_us = node.clock().monotonic_us() + 1000 * timeout_ms;
  }
  // Without its right the consumer would be shown nothing, and its position would pass the changes.
  blocked->try_finish = [&node, &command = context.command,
                         first = std::string(context.arguments[1]),
                         finish = std::move(finish)](Session& session) {
    const std::array<std::string_view, 2> call = {command.name, first};
    const std::string error = check_rights(node, session, command, call);
    if (error.empty()) return finish(session);
    session.writer().error(error);
    return true;
  };
  blocked->on_timeout = std::move(on_timeout);
  node.waits().block(context.session, std::move(blocked));
}

// The consumer knows only the position that it has sent. The log after that is kept while it waits,
// and other nodes may remove theirs. So a long wait for rare keys ends to give it a newer one.
struct AskedPosition {
  [[nodiscard]] bool is_stale(Node& node, const ChangeCursor& cursor) const {
    constexpr int64_t kStaleUs = 20'000'000;
    return cursor.position() != position && node.clock().monotonic_us() - at_us >= kStaleUs;
  }

  ChangePosition position;
  int64_t at_us = 0;  // monotonic
};

// A node that is cut off would tell its client for ever that nothing changes.
bool refuse_if_cut_off(Node& node, Session& session) {
  if (!node.cluster_status().removed && !cluster_of(node).outage()) return false;
  session.writer().error(why_not_sent(cluster_of(node)));
  return true;
}

// False: there is nothing to say yet.
bool answer_from_log(Node& node, Session& session, const ChangesArguments& given,
                     const AskedPosition& asked, ChangeCursor& cursor) {
  ChangeReply reply(session, given.request);
  const ReadProgress progress = cursor.read(reply);
  if (progress == ReadProgress::kFailed) {
    session.writer().error(cursor.error());
    return true;
  }
  if (reply.is_too_late(static_cast<uint64_t>(node.clock().now_ms()))) {
    session.writer().error(
        "NOPOSITION The next change is older than GRACE, so keys may have expired in the copy that "
        "were renewed in time: begin with SNAPSHOT.");
    return true;
  }
  const bool has_nothing = reply.empty() && progress != ReadProgress::kMore && !cursor.reads_disk();
  if (has_nothing && refuse_if_cut_off(node, session)) return true;
  const bool waits = progress == ReadProgress::kWaits ||
                     (progress == ReadProgress::kAtEnd && given.block_ms.has_value());
  if (waits && reply.empty() && !asked.is_stale(node, cursor)) return false;
  reply.send(text_of(cursor.position()));
  return true;
}

void read_changes_of_log(CommandContext& context, const ChangesArguments& given,
                         const ChangePosition& position) {
  const auto cursor = migration_of(context.node).readers().cursor_at(position);
  const AskedPosition asked{position, context.node.clock().monotonic_us()};
  wait_for_changes(
      context, given,
      [&node = context.node, given, asked, cursor](Session& session) {
        return answer_from_log(node, session, given, asked, *cursor);
      },
      [given, cursor](Session& session) {
        if (given.block_ms.has_value()) {
          return ChangeReply(session, given.request).send(text_of(cursor->position()));
        }
        session.writer().error(
            "TRYAGAIN This node has not reached the position, or read its log, in time.");
      });
}

void read_changes_of_snapshot(CommandContext& context, const ChangesArguments& given,
                              const std::shared_ptr<SnapshotCursor>& cursor, uint64_t step) {
  const auto send_nothing = [given, cursor, step](Session& session) {
    ChangeReply(session, given.request).send(text_of(SnapshotPosition{cursor->id(), step}));
  };
  const auto finish = [&node = context.node, given, cursor, step, send_nothing](Session& session) {
    if (!cursor->has_step(step)) {  // another connection has gone on with it
      send_nothing(session);
      return true;
    }
    ChangeReply reply(session, given.request);
    std::string next;
    const ReadProgress progress = cursor->read(step, reply, next);
    if (progress == ReadProgress::kFailed) session.writer().error(cursor->error());
    if (progress == ReadProgress::kMore) reply.send(next);
    if (progress != ReadProgress::kWaits) return true;
    return cursor->waits_for_commit() && refuse_if_cut_off(node, session);
  };
  wait_for_changes(context, given, finish, send_nothing);
}

void begin_changes_with_snapshot(CommandContext& context, const ChangesArguments& given) {
  if (cluster_of(context.node).keyspace_check().reads_refused()) {
    return context.reply.error(kDataIsRepaired);
  }
  const auto cursor = migration_of(context.node).readers().begin_snapshot(given.request.for_server);
  if (cursor != nullptr) return read_changes_of_snapshot(context, given, cursor, /*step=*/0);
  context.reply.error(base::concat("TRYAGAIN This node gives out ", ChangeReaders::kMaxSnapshots,
                                   " snapshots already. Ask again later."));
}

}  // namespace

// CHANGES position|NOW|OLDEST|SNAPSHOT [COUNT count] [BLOCK milliseconds] [MATCH pattern]
//         [DB index] [GRACE milliseconds] [FOR SERVER]
void changes_command(CommandContext& context) {
  Node& node = context.node;
  ChangesArguments given;
  if (!read_changes_options(context, given)) return;
  const std::string_view from = context.arguments[1];
  if (is_word(from, "SNAPSHOT")) return begin_changes_with_snapshot(context, given);
  if (const std::optional<SnapshotPosition> place = parse_snapshot_position(from)) {
    const auto cursor = migration_of(node).readers().snapshot_at(*place);
    if (cursor != nullptr) return read_changes_of_snapshot(context, given, cursor, place->step);
    return context.reply.error(
        "NOPOSITION The snapshot is another node's, or was idle for a minute: begin again.");
  }
  std::optional<ChangePosition> position = parse_change_position(from);
  if (is_word(from, "NOW")) position = newest_change_position(node.log());
  if (is_word(from, "OLDEST")) position = oldest_change_position(node.log());
  if (position.has_value()) return read_changes_of_log(context, given, *position);
  context.reply.error(
      "ERR invalid position: expected NOW, OLDEST, SNAPSHOT or one that CHANGES has returned");
}

}  // namespace kvorum::server
