#include "server/commands/sorted_set/pop.h"

#include <algorithm>
#include <string_view>

#include "base/long_work.h"
#include "server/commands/collections.h"
#include "server/commands/pop_arguments.h"
#include "server/commands/sorted_set/handlers.h"
#include "server/commands/sorted_set/rank_span.h"
#include "server/engine/arguments.h"

namespace kvorum::server {

using storage::CollectionEvent;
using storage::Elements;
using storage::Entry;
using storage::Row;
using storage::ValueType;

namespace {

// REQUIRES: the entry is a sorted set.
void pop_from(CommandContext& context, std::string_view key, const Entry& entry,
              const PopRequest& request) {
  const Elements members = elements_of(context, &entry, ValueType::kSortedSet);
  const uint64_t size = members.size();
  const uint64_t count = std::min(request.count, size);
  const bool flat = request.form == MemberForm::kFlat;
  if (request.with_key) {
    context.reply.array(flat ? 1 + 2 * count : 2);
    context.reply.bulk(key);
  }
  if (!request.with_key || !flat) begin_members(context, count, request.form);

  const RankSpan span = request.highest ? RankSpan{size - count, size} : RankSpan{0, count};
  visit_span(members, span, /*reverse=*/request.highest,
             [&](const Row& member) { reply_member(context, member, request.form); });
  if (!context.reply.has_room(0)) return;

  CollectionEdit edit(context, key, &entry, ValueType::kSortedSet);
  edit.take_range(span.first, count);
  edit.make(request.highest ? CollectionEvent::kSortedSetPopMax
                            : CollectionEvent::kSortedSetPopMin);
}

// ZPOPMIN and ZPOPMAX.
void pop_one_key(CommandContext& context, bool highest) {
  if (context.arguments.size() > 3) return context.reply.error(kSyntaxError);
  PopRequest request{.keys = context.arguments.subspan(1, 1), .highest = highest};
  if (context.arguments.size() == 3) {
    if (!read_pop_count(context, request.count)) return;
    request.form = form_with_scores(context);
  }
  if (!pop_members(context, request)) context.reply.array(0);
}

}  // namespace

bool read_pop_request(CommandContext& context, size_t first, PopRequest& request) {
  PopArguments arguments;
  if (!read_pop_arguments(context, first, {"MIN", "MAX"}, arguments)) return false;
  request = {.keys = arguments.keys,
             .highest = arguments.end == 1,
             .count = arguments.count,
             .form = MemberForm::kPairs,
             .with_key = true};
  return true;
}

bool pop_members(CommandContext& context, const PopRequest& request) {
  base::LongLoop loop;
  for (const std::string_view key : request.keys) {
    loop.step();
    const Entry* entry = context.keys.lookup(key, Lookup::kWrite);
    if (refuse_other_type(context, entry, ValueType::kSortedSet)) return true;
    if (entry == nullptr) continue;
    pop_from(context, key, *entry, request);
    return true;
  }
  return false;
}

// ZPOPMIN key [count]
void zpopmin_command(CommandContext& context) { pop_one_key(context, false); }

// ZPOPMAX key [count]
void zpopmax_command(CommandContext& context) { pop_one_key(context, true); }

// ZMPOP numkeys key [key ...] MIN | MAX [COUNT count]
void zmpop_command(CommandContext& context) {
  PopRequest request;
  if (!read_pop_request(context, 1, request)) return;
  if (!pop_members(context, request)) context.reply.null_array();
}

}  // namespace kvorum::server
