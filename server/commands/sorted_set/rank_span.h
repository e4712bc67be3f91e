// Which members of a sorted set a command means, by ranks, scores or names. Whatever it says, the
// members lie next to each other, so the answer is always a span of ranks. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/long_work.h"
#include "server/engine/command/command.h"
#include "storage/values/elements.h"

namespace kvorum::server {

// From `first` to the one before `end`.
struct RankSpan {
  uint64_t first = 0;
  uint64_t end = 0;  // not before `first`
  [[nodiscard]] uint64_t size() const { return end - first; }
};

enum class RangeBy : uint8_t { kRank, kScore, kName };

// Both ends of a range, as a client writes them.
struct RangeLimits {
  // Between two members: before those with the score or name, or behind them.
  struct Cut {
    enum class At : uint8_t { kBegin, kBefore, kBehind, kEnd } at = At::kBefore;
    double score = 0;
    std::string_view name = {};
  };
  RangeBy by = RangeBy::kRank;
  int64_t first_rank = 0;  // negative ranks count from the end
  int64_t last_rank = 0;
  Cut from = {};
  Cut to = {};
};

// Ranks "0 -1", scores "(1.5 +inf", names "[a (b" or "- +". False if it has replied with an error.
[[nodiscard]] bool read_limits(CommandContext& context, RangeBy by, std::string_view from,
                               std::string_view to, RangeLimits& limits);

// REQUIRES: the elements are those of a sorted set, in its own order.
[[nodiscard]] RankSpan find_span(const storage::Elements& elements, const RangeLimits& limits);
// For a command that writes what is within the limits. False, after replying with an error, if it
// is a source's and its result there cannot be known.
[[nodiscard]] bool check_source_limits(CommandContext& context, const storage::Elements& elements,
                                       const RangeLimits& limits);

// Calls visit(member) for the members of the span, the last one first if `reverse`.
template <typename Visit>
void visit_span(const storage::Elements& members, RankSpan span, bool reverse, Visit visit) {
  base::LongLoop loop;
  if (reverse) {
    return members.visit_backwards(span.end, span.size(), [&](const storage::Row& member) {
      visit(member);
      loop.step();
    });
  }
  auto place = members.at_rank(span.first);
  for (uint64_t i = 0; i < span.size(); ++i, place.next(), loop.step()) visit(place.row());
}

}  // namespace kvorum::server
