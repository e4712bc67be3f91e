// Commands that change members of a set.
#include <algorithm>
#include <string_view>

#include "server/commands/collections.h"
#include "server/commands/pop_arguments.h"
#include "server/commands/set/handlers.h"
#include "server/engine/arguments.h"

namespace kvorum::server {

using storage::CollectionEvent;
using storage::Elements;
using storage::Entry;
using storage::ValueType;

// SADD key member [member ...]
void sadd_command(CommandContext& context) {
  const std::string_view key = context.arguments[1];
  const Entry* entry = context.keys.lookup(key, Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kSet)) return;
  CollectionEdit edit(context, key, entry, ValueType::kSet);
  const int64_t added = for_each_named(
      elements_of(context, entry, ValueType::kSet), context.arguments.subspan(2), false,
      [&edit](std::string_view name) { edit.put({.name = name}, /*added=*/true); });
  edit.make_naming(CollectionEvent::kSetAdd, context.arguments.subspan(2));
  context.reply.integer(added);
}

// SREM key member [member ...]
void srem_command(CommandContext& context) {
  remove_named(context, ValueType::kSet, CollectionEvent::kSetRemove);
}

// SMOVE source destination member
void smove_command(CommandContext& context) {
  const std::string_view member = context.arguments[3];
  const Entry* from = context.keys.lookup(context.arguments[1], Lookup::kWrite);
  const Entry* to = context.keys.lookup(context.arguments[2], Lookup::kWrite);
  if (from == nullptr) return context.reply.integer(0);
  if (refuse_other_type(context, from, ValueType::kSet)) return;
  if (refuse_other_type(context, to, ValueType::kSet)) return;
  if (elements_of(context, from, ValueType::kSet).find(member).at_end()) {
    return context.reply.integer(0);
  }
  context.reply.integer(1);
  if (from == to) return;
  const bool added = elements_of(context, to, ValueType::kSet).find(member).at_end();
  CollectionEdit source(context, context.arguments[1], from, ValueType::kSet);
  source.take(member);
  source.make(CollectionEvent::kSetRemove);
  CollectionEdit destination(context, context.arguments[2], to, ValueType::kSet);
  if (added) destination.put({.name = member}, /*added=*/true);
  destination.make_naming(CollectionEvent::kSetAdd, {&member, 1});
}

// SPOP key [count]
void spop_command(CommandContext& context) {
  const resp::Arguments arguments = context.arguments;
  if (arguments.size() > 3) return context.reply.error(kSyntaxError);
  const bool one = arguments.size() == 2;
  uint64_t count = 1;
  if (!one && !read_pop_count(context, count)) return;
  const Entry* entry = context.keys.lookup(arguments[1], Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kSet)) return;
  if (one && entry == nullptr) return context.reply.null();
  const Elements members = elements_of(context, entry, ValueType::kSet);
  const uint64_t size = members.size();
  const uint64_t popped = std::min(count, size);
  if (!one) context.reply.set(popped);
  // The log has the names: the other nodes would choose others.
  CollectionEdit edit(context, arguments[1], entry, ValueType::kSet);
  visit_random_ranks(context, size, popped, [&](uint64_t rank) {
    const std::string_view name = members.at_rank(rank).row().name;
    context.reply.bulk(name);
    edit.take(name);
  });
  if (context.reply.has_room(0)) edit.make(CollectionEvent::kSetPop);
}

}  // namespace kvorum::server
