#include "server/shards/commands/outcome_reply.h"

#include <utility>

#include "server/engine/node.h"
#include "server/engine/replies/map_fields.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

namespace {

void write_outcome(resp::ReplyWriter reply, const ShardOutcome& outcome, bool has_rows) {
  if (!outcome.error.empty()) return reply.error(outcome.error);
  if (!has_rows) return reply.ok();
  reply.array(outcome.rows.size());
  for (const ShardOutcome::Row& row : outcome.rows) {
    reply.map(row.size());
    for (const auto& [name, value] : row) reply_field(reply, name, value);
  }
}

}  // namespace

void reply_when_ended(CommandContext& context, std::shared_ptr<const ShardOutcome> outcome,
                      bool has_rows) {
  auto blocked = std::make_unique<Blocked>();
  blocked->unblockable = false;
  blocked->try_finish = [outcome = std::move(outcome), has_rows](Session& session) {
    if (outcome->ended) write_outcome(session.writer(), *outcome, has_rows);
    return outcome->ended;
  };
  context.node.waits().block(context.session, std::move(blocked));
}

}  // namespace kvorum::server
