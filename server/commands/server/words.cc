// TIME and LOLWUT.
#include "base/text.h"
#include "server/commands/server/handlers.h"
#include "server/engine/arguments.h"
#include "server/engine/dispatch/gate_choice.h"
#include "server/engine/node.h"
#include "server/engine/options/version.h"
#include "server/engine/replies/reply_gates.h"

namespace kvorum::server {
namespace {

// A client that has been told a time must find, at any node, what was written before that time.
void wait_for_earlier_writes(CommandContext& context) {
  Node& node = context.node;
  const RecordLog& log = node.log();
  if (!log.leading() || log.last() <= log.commit() ||
      node.consistency_of(context.session) != Consistency::kLinearizable) {
    return;
  }
  if (context.session.inside.any()) return context.keys.depend_on(log.last().lsn);
  node.gates().wait_for(context.session, last_record_gate(node));  // which never makes an error
}

}  // namespace

// LOLWUT [VERSION version [argument ...]]
void lolwut_command(CommandContext& context) {
  int64_t version = 0;
  if (context.arguments.size() >= 3 && is_word(context.arguments[1], "version") &&
      !read_integer(context, context.arguments[2], version)) {
    return;
  }
  context.reply.verbatim("txt",
                         base::concat("kvorum ", kVersion, ", with the manners of Redis ver. ",
                                      context.node.options().values().redis_version, "\n"));
}

// TIME
void time_command(CommandContext& context) {
  TurnClock& clock = context.node.clock();
  const bool alone = context.node.cluster_status().members <= 1;
  const int64_t now_us = alone ? clock.now_us() : clock.time_for_clients_us();
  if (!alone) wait_for_earlier_writes(context);
  context.reply.array(2);
  context.reply.bulk_integer(now_us / 1'000'000);
  context.reply.bulk_integer(now_us % 1'000'000);
}

}  // namespace kvorum::server
