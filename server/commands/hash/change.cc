// Commands that change fields of a hash.
#include "server/commands/hash/change.h"

#include <charconv>
#include <cmath>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "base/long_work.h"
#include "server/commands/collections.h"
#include "server/commands/hash/handlers.h"
#include "server/engine/arguments.h"

namespace kvorum::server {

using storage::CollectionEvent;
using storage::Elements;
using storage::Entry;
using storage::Row;
using storage::ValueType;

namespace {

// `old`: the field, which keeps its expiry, or the end.
void set_field(CommandContext& context, const Entry* entry, std::string_view value,
               const Elements::Place& old, CollectionEvent event) {
  CollectionEdit edit(context, context.arguments[1], entry, ValueType::kHash);
  const storage::ExpiryMs expiry_ms = old.at_end() ? 0 : old.row().expiry_ms;
  edit.put({.name = context.arguments[2], .value = value, .expiry_ms = expiry_ms}, old.at_end());
  edit.make(event);
}

// HINCRBY in a shared database logs its increment, not the sum.
void add_to_shared_field(CommandContext& context, const Entry* entry, std::string_view sum,
                         bool is_new) {
  const resp::Arguments arguments = context.arguments;
  CollectionEdit edit(context, arguments[1], entry, ValueType::kHash);
  edit.put({.name = arguments[2], .value = sum}, is_new);
  std::string meant;
  storage::begin_put(meant);
  storage::append_row({.name = arguments[2], .value = arguments[3]}, storage::RowTail::kValue,
                      meant);
  edit.make_shared(CollectionEvent::kHashIncrement, storage::ChangeKind::kAdd, meant);
}

}  // namespace

int64_t set_hash_fields(CommandContext& context, std::string_view key, const Entry* entry,
                        resp::Arguments pairs) {
  const Elements fields = elements_of(context, entry, ValueType::kHash);
  CollectionEdit edit(context, key, entry, ValueType::kHash);
  absl::flat_hash_set<std::string_view> seen;
  int64_t added = 0;
  base::LongLoop loop;
  for (size_t i = 0; i < pairs.size(); i += 2) {
    loop.step();
    bool is_new = fields.find(pairs[i]).at_end();
    if (is_new && pairs.size() > 2) {
      if (seen.empty()) seen.reserve((pairs.size() - i) / 2);
      is_new = seen.insert(pairs[i]).second;
    }
    edit.put({.name = pairs[i], .value = pairs[i + 1]}, is_new);
    if (is_new) ++added;
  }
  edit.make(CollectionEvent::kHashSet);
  return added;
}

// HSET key field value [field value ...]
void hset_command(CommandContext& context) {
  if (context.arguments.size() % 2 != 0) return reply_wrong_arity(context);
  const Entry* entry = lookup_collection(context, Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kHash)) return;
  context.reply.integer(
      set_hash_fields(context, context.arguments[1], entry, context.arguments.subspan(2)));
}

// HMSET key field value [field value ...]
void hmset_command(CommandContext& context) {
  if (context.arguments.size() % 2 != 0) return reply_wrong_arity(context);
  const Entry* entry = lookup_collection(context, Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kHash)) return;
  set_hash_fields(context, context.arguments[1], entry, context.arguments.subspan(2));
  context.reply.ok();
}

// HSETNX key field value
void hsetnx_command(CommandContext& context) {
  const Entry* entry = lookup_collection(context, Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kHash)) return;
  const auto field = elements_of(context, entry, ValueType::kHash).find(context.arguments[2]);
  const bool free = field.at_end();
  if (free) set_field(context, entry, context.arguments[3], field, CollectionEvent::kHashSet);
  context.reply.integer(free ? 1 : 0);
}

// HINCRBY key field increment
void hincrby_command(CommandContext& context) {
  int64_t increment = 0;
  if (!read_integer(context, context.arguments[3], increment)) return;
  const Entry* entry = lookup_collection(context, Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kHash)) return;
  const auto field = elements_of(context, entry, ValueType::kHash).find(context.arguments[2]);
  int64_t value = 0;
  if (!field.at_end() &&
      !read_integer(context, field.row().value, value, "ERR hash value is not an integer")) {
    return;
  }
  if (__builtin_add_overflow(value, increment, &value)) {
    context.reply.error("ERR increment or decrement would overflow");
    return;
  }
  char digits[20];
  const char* end = std::to_chars(digits, digits + sizeof(digits), value).ptr;
  const std::string_view sum(digits, static_cast<size_t>(end - digits));
  if (context.keys.shared()) [[unlikely]] {
    add_to_shared_field(context, entry, sum, field.at_end());
  } else {
    set_field(context, entry, sum, field, CollectionEvent::kHashIncrement);
  }
  context.reply.integer(value);
}

// HINCRBYFLOAT key field increment
void hincrbyfloat_command(CommandContext& context) {
  long double increment = 0;
  if (!parse_long_double(context.arguments[3], increment)) {
    context.reply.error(kNotAFloat);
    return;
  }
  if (!std::isfinite(increment)) {
    context.reply.error("ERR value is NaN or Infinity");
    return;
  }
  const Entry* entry = lookup_collection(context, Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kHash)) return;
  const auto field = elements_of(context, entry, ValueType::kHash).find(context.arguments[2]);
  long double value = 0;
  if (!field.at_end() && !parse_long_double(field.row().value, value)) {
    context.reply.error("ERR hash value is not a float");
    return;
  }
  value += increment;
  if (!std::isfinite(value)) {
    context.reply.error("ERR increment would produce NaN or Infinity");
    return;
  }
  const std::string text = text_for_people(value);
  set_field(context, entry, text, field, CollectionEvent::kHashIncrementFloat);
  context.reply.bulk(text);
}

// HDEL key field [field ...]
void hdel_command(CommandContext& context) {
  remove_named(context, ValueType::kHash, CollectionEvent::kHashDelete);
}

}  // namespace kvorum::server
