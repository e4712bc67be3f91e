// Commands that delete a string if it is what the client expects, and DIGEST, by which a client can
// name a long one.
#include "server/commands/generic/handlers.h"
#include "server/commands/string/condition.h"
#include "server/commands/string/handlers.h"
#include "server/commands/string_changes.h"
#include "server/engine/arguments.h"
#include "server/engine/keys/key_access.h"

namespace kvorum::server {

using storage::Entry;
using storage::ValueType;

namespace {

void delete_if_met(CommandContext& context, const Entry* entry, const ValueCondition& condition) {
  const bool deletes = entry != nullptr && condition.met_by(entry->string());
  if (deletes) delete_key(context, context.arguments[1]);
  context.reply.integer(deletes ? 1 : 0);
}

}  // namespace

// DELEX key [IFEQ value | IFNE value | IFDEQ digest | IFDNE digest]
void delex_command(CommandContext& context) {
  const resp::Arguments arguments = context.arguments;
  if (arguments.size() == 2) return del_command(context);
  if (arguments.size() != 4) return reply_wrong_arity(context);
  const Entry* entry = context.keys.lookup(arguments[1], Lookup::kRead);
  if (entry == nullptr) return context.reply.integer(0);
  if (entry->type() != ValueType::kString) {
    return context.reply.error("ERR Key should be of string type if conditions are specified");
  }
  const ValueCondition condition{value_test(arguments[2]), arguments[3]};
  if (condition.test == ValueTest::kNone) {
    return context.reply.error("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
  }
  if (!refuse_bad_digest(context, condition)) delete_if_met(context, entry, condition);
}

// DELIFEQ key value
void delifeq_command(CommandContext& context) {
  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kString)) return;
  delete_if_met(context, entry, {ValueTest::kEqual, context.arguments[2]});
}

// DIGEST key
void digest_command(CommandContext& context) {
  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kRead);
  if (refuse_other_type(context, entry, ValueType::kString)) return;
  entry == nullptr ? context.reply.null() : context.reply.bulk(string_digest(entry->string()));
}

}  // namespace kvorum::server
