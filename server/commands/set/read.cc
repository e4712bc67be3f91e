// Commands that read one set.
#include <string_view>

#include "base/long_work.h"
#include "server/commands/collections.h"
#include "server/commands/set/handlers.h"
#include "server/engine/arguments.h"

namespace kvorum::server {

using storage::Elements;
using storage::Entry;
using storage::ValueType;

// SCARD key
void scard_command(CommandContext& context) { reply_size(context, ValueType::kSet); }

// SMEMBERS key
void smembers_command(CommandContext& context) {
  const Entry* entry = nullptr;
  if (!find_collection(context, ValueType::kSet, Lookup::kRead, entry)) return;
  const Elements members = elements_of(context, entry, ValueType::kSet);
  context.reply.set(members.size());
  base::LongLoop loop;
  for (auto place = members.begin(); !place.at_end(); place.next(), loop.step()) {
    context.reply.bulk(place.row().name);
  }
}

// SISMEMBER key member
void sismember_command(CommandContext& context) {
  const Entry* entry = nullptr;
  if (!find_collection(context, ValueType::kSet, Lookup::kRead, entry)) return;
  const Elements members = elements_of(context, entry, ValueType::kSet);
  context.reply.integer(members.find(context.arguments[2]).at_end() ? 0 : 1);
}

// SMISMEMBER key member [member ...]
void smismember_command(CommandContext& context) {
  const Entry* entry = nullptr;
  if (!find_collection(context, ValueType::kSet, Lookup::kRead, entry)) return;
  const Elements members = elements_of(context, entry, ValueType::kSet);
  const resp::Arguments names = context.arguments.subspan(2);
  context.reply.array(names.size());
  members.find_each(names, [&context](const Elements::Place& member) {
    context.reply.integer(member.at_end() ? 0 : 1);
    return true;
  });
}

// SRANDMEMBER key [count]
void srandmember_command(CommandContext& context) {
  if (context.arguments.size() > 3) return context.reply.error(kSyntaxError);
  reply_random_elements(context, ValueType::kSet, {});
}

// SSCAN key cursor [MATCH pattern] [COUNT count]
void sscan_command(CommandContext& context) { scan_elements(context, ValueType::kSet); }

}  // namespace kvorum::server
