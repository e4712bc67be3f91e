// Commands that read single members of a sorted set, or count them.
#include <string_view>

#include "server/commands/collections.h"
#include "server/commands/sorted_set/handlers.h"
#include "server/commands/sorted_set/rank_span.h"
#include "server/engine/arguments.h"

namespace kvorum::server {

using storage::Elements;
using storage::Entry;
using storage::Row;
using storage::ValueType;

namespace {

void reply_score(CommandContext& context, const Elements::Place& member) {
  if (member.at_end()) {
    context.reply.null();
  } else {
    context.reply.real(member.row().score);
  }
}

// ZCOUNT and ZLEXCOUNT.
void reply_count(CommandContext& context, RangeBy by) {
  RangeLimits limits;
  if (!read_limits(context, by, context.arguments[2], context.arguments[3], limits)) return;
  const Entry* entry = nullptr;
  if (!find_collection(context, ValueType::kSortedSet, Lookup::kRead, entry)) return;
  const Elements members = elements_of(context, entry, ValueType::kSortedSet);
  context.reply.integer(static_cast<int64_t>(find_span(members, limits).size()));
}

// ZRANK and ZREVRANK.
void reply_rank(CommandContext& context, bool reverse) {
  if (context.arguments.size() > 4) return reply_wrong_arity(context);
  const bool with_score = context.arguments.size() == 4;
  if (with_score && !is_word(context.arguments[3], "WITHSCORE")) {
    return context.reply.error(kSyntaxError);
  }
  const Entry* entry = nullptr;
  if (!find_collection(context, ValueType::kSortedSet, Lookup::kRead, entry)) return;
  const auto member =
      elements_by_name(context, entry, ValueType::kSortedSet).find(context.arguments[2]);
  if (member.at_end()) return with_score ? context.reply.null_array() : context.reply.null();
  const Elements members = elements_of(context, entry, ValueType::kSortedSet);
  const Row row = member.row();
  const uint64_t rank = members.rank_of(members.lower_bound(row.score, row.name));
  if (with_score) context.reply.array(2);
  context.reply.integer(static_cast<int64_t>(reverse ? members.size() - 1 - rank : rank));
  if (with_score) context.reply.real(row.score);
}

}  // namespace

// ZCARD key
void zcard_command(CommandContext& context) { reply_size(context, ValueType::kSortedSet); }

// ZSCORE key member
void zscore_command(CommandContext& context) {
  const Entry* entry = nullptr;
  if (!find_collection(context, ValueType::kSortedSet, Lookup::kRead, entry)) return;
  reply_score(context,
              elements_by_name(context, entry, ValueType::kSortedSet).find(context.arguments[2]));
}

// ZMSCORE key member [member ...]
void zmscore_command(CommandContext& context) {
  const Entry* entry = nullptr;
  if (!find_collection(context, ValueType::kSortedSet, Lookup::kRead, entry)) return;
  const auto members = elements_by_name(context, entry, ValueType::kSortedSet);
  const resp::Arguments names = context.arguments.subspan(2);
  context.reply.array(names.size());
  members.find_each(names, [&context](const Elements::Place& member) {
    reply_score(context, member);
    return true;
  });
}

// ZCOUNT key min max
void zcount_command(CommandContext& context) { reply_count(context, RangeBy::kScore); }

// ZLEXCOUNT key min max
void zlexcount_command(CommandContext& context) { reply_count(context, RangeBy::kName); }

// ZRANK key member [WITHSCORE]
void zrank_command(CommandContext& context) { reply_rank(context, false); }

// ZREVRANK key member [WITHSCORE]
void zrevrank_command(CommandContext& context) { reply_rank(context, true); }

// ZSCAN key cursor [MATCH pattern] [COUNT count] [NOSCORES]
void zscan_command(CommandContext& context) { scan_elements(context, ValueType::kSortedSet); }

// ZRANDMEMBER key [count [WITHSCORES]]
void zrandmember_command(CommandContext& context) {
  reply_random_elements(context, ValueType::kSortedSet, "WITHSCORES");
}

}  // namespace kvorum::server
