// ZRANGE and its older relatives, and ZRANGESTORE.
#include <algorithm>
#include <optional>
#include <string_view>

#include "server/commands/collections.h"
#include "server/commands/sorted_set/handlers.h"
#include "server/commands/sorted_set/member_reply.h"
#include "server/commands/sorted_set/rank_span.h"
#include "server/commands/sorted_set/source_zeros.h"
#include "server/engine/arguments.h"

namespace kvorum::server {

using storage::Elements;
using storage::Entry;
using storage::Row;
using storage::ValueType;

namespace {

struct RangeRequest {
  // What the command's name does not say is for an option to say.
  std::optional<RangeBy> by = {};
  std::optional<bool> reverse = {};
  bool store = false;
  bool with_scores = false;
  int64_t offset = 0;
  int64_t count = -1;  // negative: all
  RangeLimits limits = {};
};

// Takes the option at `at`, and moves `at` to its last word. False, with the error answered, if it
// is none.
bool read_range_option(CommandContext& context, size_t& at, RangeRequest& request) {
  const resp::Arguments arguments = context.arguments;
  if (!request.store && is_word(arguments[at], "WITHSCORES")) {
    request.with_scores = true;
  } else if (is_word(arguments[at], "LIMIT") && at + 2 < arguments.size()) {
    if (!read_integer(context, arguments[at + 1], request.offset) ||
        !read_integer(context, arguments[at + 2], request.count)) {
      return false;
    }
    at += 2;
  } else if (!request.reverse && is_word(arguments[at], "REV")) {
    request.reverse = true;
  } else if (!request.by && is_word(arguments[at], "BYLEX")) {
    request.by = RangeBy::kName;
  } else if (!request.by && is_word(arguments[at], "BYSCORE")) {
    request.by = RangeBy::kScore;
  } else {
    return fail_with(context, kSyntaxError);
  }
  return true;
}

// Both limits, which begin at `first`, and the options.
bool read_range(CommandContext& context, size_t first, RangeRequest& request) {
  const resp::Arguments arguments = context.arguments;
  for (size_t i = first + 2; i < arguments.size(); ++i) {
    if (!read_range_option(context, i, request)) return false;
  }
  const RangeBy by = request.by.value_or(RangeBy::kRank);
  if (by == RangeBy::kRank && request.count != -1) {
    return fail_with(
        context,
        "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
  }
  if (by == RangeBy::kName && request.with_scores) {
    return fail_with(context,
                     "ERR syntax error, WITHSCORES not supported in combination with BYLEX");
  }
  // In reverse, the higher limit comes first.
  const bool exchanged = request.reverse.value_or(false) && by != RangeBy::kRank;
  return read_limits(context, by, arguments[first + (exchanged ? 1 : 0)],
                     arguments[first + (exchanged ? 0 : 1)], request.limits);
}

RankSpan requested_span(const Elements& members, const RangeRequest& request) {
  RankSpan span = find_span(members, request.limits);
  const bool reverse = request.reverse.value_or(false);
  if (request.limits.by == RangeBy::kRank) {
    if (!reverse || span.size() == 0) return span;
    const uint64_t size = members.size();
    return {size - span.end, size - span.first};
  }
  if (request.offset < 0) return {};
  const uint64_t skipped = std::min(static_cast<uint64_t>(request.offset), span.size());
  uint64_t taken = span.size() - skipped;
  if (request.count >= 0) taken = std::min(static_cast<uint64_t>(request.count), taken);
  const uint64_t first = reverse ? span.end - skipped - taken : span.first + skipped;
  return {first, first + taken};
}

void reply_range(CommandContext& context, RangeRequest request) {
  if (!read_range(context, 2, request)) return;
  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kRead);
  if (refuse_other_type(context, entry, ValueType::kSortedSet)) return;
  const Elements members = elements_of(context, entry, ValueType::kSortedSet);
  const RankSpan span = requested_span(members, request);
  const MemberForm form = request.with_scores ? form_with_scores(context) : MemberForm::kAlone;
  begin_members(context, span.size(), form);
  visit_span(members, span, request.reverse.value_or(false),
             [&](const Row& member) { reply_member(context, member, form); });
}

}  // namespace

// ZRANGE key start stop [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES]
void zrange_command(CommandContext& context) { reply_range(context, {}); }

// ZREVRANGE key start stop [WITHSCORES]
void zrevrange_command(CommandContext& context) {
  reply_range(context, {.by = RangeBy::kRank, .reverse = true});
}

// ZRANGEBYSCORE key min max [WITHSCORES] [LIMIT offset count]
void zrangebyscore_command(CommandContext& context) {
  reply_range(context, {.by = RangeBy::kScore, .reverse = false});
}

// ZREVRANGEBYSCORE key max min [WITHSCORES] [LIMIT offset count]
void zrevrangebyscore_command(CommandContext& context) {
  reply_range(context, {.by = RangeBy::kScore, .reverse = true});
}

// ZRANGEBYLEX key min max [LIMIT offset count]
void zrangebylex_command(CommandContext& context) {
  reply_range(context, {.by = RangeBy::kName, .reverse = false});
}

// ZREVRANGEBYLEX key max min [LIMIT offset count]
void zrevrangebylex_command(CommandContext& context) {
  reply_range(context, {.by = RangeBy::kName, .reverse = true});
}

// ZRANGESTORE dst src min max [BYSCORE | BYLEX] [REV] [LIMIT offset count]
void zrangestore_command(CommandContext& context) {
  RangeRequest request{.store = true};
  if (!read_range(context, 3, request)) return;
  const Entry* entry = context.keys.lookup(context.arguments[2], Lookup::kRead);
  if (refuse_other_type(context, entry, ValueType::kSortedSet)) return;
  const Elements members = elements_of(context, entry, ValueType::kSortedSet);
  if (!check_source_limits(context, members, request.limits)) return;
  NewCollection result(context, ValueType::kSortedSet);
  const RankSpan span = requested_span(members, request);
  SourceZeros zeros(context, nullptr, request.limits.by == RangeBy::kRank ? span.size() : 0);
  visit_span(members, span, request.reverse.value_or(false), [&](const Row& member) {
    result.add({.name = member.name, .score = zeros.stored(member.name, member.score, true)});
  });
  result.store(context.arguments[1], storage::CollectionEvent::kSortedSetRangeStore);
  context.reply.integer(static_cast<int64_t>(result.size()));
}

}  // namespace kvorum::server
