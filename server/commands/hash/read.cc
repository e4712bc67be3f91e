// Commands that read a hash.
#include <string_view>

#include "base/long_work.h"
#include "server/commands/collections.h"
#include "server/commands/hash/handlers.h"
#include "server/commands/long_reply.h"

namespace kvorum::server {

using storage::Elements;
using storage::Entry;
using storage::Row;
using storage::ValueType;

namespace {

void reply_value(CommandContext& context, const Elements::Place& field) {
  if (field.at_end()) {
    context.reply.null();
  } else {
    context.reply.bulk(field.row().value);
  }
}

// HKEYS and HVALS, by what is taken of each field.
void reply_parts(CommandContext& context, std::string_view Row::*part) {
  const Entry* entry = nullptr;
  if (!find_collection(context, ValueType::kHash, Lookup::kRead, entry)) return;
  const Elements fields = elements_of(context, entry, ValueType::kHash);
  context.reply.array(fields.size());
  base::LongLoop loop;
  for (auto place = fields.begin(); !place.at_end(); place.next(), loop.step()) {
    context.reply.bulk(place.row().*part);
  }
}

}  // namespace

// HGET key field
void hget_command(CommandContext& context) {
  const Entry* entry = nullptr;
  if (!find_collection(context, ValueType::kHash, Lookup::kRead, entry)) return;
  reply_value(context, elements_of(context, entry, ValueType::kHash).find(context.arguments[2]));
}

// HMGET key field [field ...]
void hmget_command(CommandContext& context) {
  const Entry* entry = nullptr;
  if (!find_collection(context, ValueType::kHash, Lookup::kRead, entry)) return;
  const Elements fields = elements_of(context, entry, ValueType::kHash);
  const resp::Arguments names = context.arguments.subspan(2);
  context.reply.array(names.size());
  LongReply reply(context);
  fields.find_each(names, [&](const Elements::Place& field) {
    if (!reply.make_room()) return false;
    reply_value(context, field);
    return true;
  });
}

// HGETALL key
void hgetall_command(CommandContext& context) {
  const Entry* entry = nullptr;
  if (!find_collection(context, ValueType::kHash, Lookup::kRead, entry)) return;
  const Elements fields = elements_of(context, entry, ValueType::kHash);
  context.reply.map(fields.size());
  base::LongLoop loop;
  for (auto place = fields.begin(); !place.at_end(); place.next(), loop.step()) {
    const Row field = place.row();
    context.reply.bulk(field.name);
    context.reply.bulk(field.value);
  }
}

// HKEYS key
void hkeys_command(CommandContext& context) { reply_parts(context, &Row::name); }

// HVALS key
void hvals_command(CommandContext& context) { reply_parts(context, &Row::value); }

// HLEN key
void hlen_command(CommandContext& context) { reply_size(context, ValueType::kHash); }

// HEXISTS key field
void hexists_command(CommandContext& context) {
  const Entry* entry = nullptr;
  if (!find_collection(context, ValueType::kHash, Lookup::kRead, entry)) return;
  const Elements fields = elements_of(context, entry, ValueType::kHash);
  context.reply.integer(fields.find(context.arguments[2]).at_end() ? 0 : 1);
}

// HSTRLEN key field
void hstrlen_command(CommandContext& context) {
  const Entry* entry = nullptr;
  if (!find_collection(context, ValueType::kHash, Lookup::kRead, entry)) return;
  const auto field = elements_of(context, entry, ValueType::kHash).find(context.arguments[2]);
  context.reply.integer(field.at_end() ? 0 : static_cast<int64_t>(field.row().value.size()));
}

// HSCAN key cursor [MATCH pattern] [COUNT count] [NOVALUES]
void hscan_command(CommandContext& context) { scan_elements(context, ValueType::kHash); }

// HRANDFIELD key [count [WITHVALUES]]
void hrandfield_command(CommandContext& context) {
  reply_random_elements(context, ValueType::kHash, "WITHVALUES");
}

}  // namespace kvorum::server
