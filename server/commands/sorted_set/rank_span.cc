#include "server/commands/sorted_set/rank_span.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <limits>
#include <string>

#include "base/long_work.h"
#include "server/commands/list/range.h"
#include "server/engine/arguments.h"
#include "server/engine/dispatch/replayed_command.h"

namespace kvorum::server {

using storage::Elements;
using Cut = RangeLimits::Cut;

namespace {

// Redis is more generous here than with the scores of ZADD: nothing is 0, blanks may come first,
// and what is too large is infinite.
bool parse_score_limit(std::string_view text, double& score) {
  if (parse_double(text, score)) return true;
  const std::string copy(text);
  char* end = nullptr;
  score = std::strtod(copy.c_str(), &end);
  return *end == '\0' && !std::isnan(score);
}

// "1.5", or "(1.5" without those that have this score. `upper`: the end of the range.
bool parse_score_cut(std::string_view text, bool upper, Cut& cut) {
  const bool open = text.starts_with('(');
  cut.at = open == upper ? Cut::At::kBefore : Cut::At::kBehind;
  return parse_score_limit(text.substr(open ? 1 : 0), cut.score);
}

// "[name", "(name" without it, "-" before all names, "+" behind them.
bool parse_name_cut(std::string_view text, bool upper, Cut& cut) {
  if (text == "-" || text == "+") {
    cut.at = text == "-" ? Cut::At::kBegin : Cut::At::kEnd;
    return true;
  }
  const bool open = text.starts_with('(');
  if (!open && !text.starts_with('[')) return false;
  cut.at = open == upper ? Cut::At::kBefore : Cut::At::kBehind;
  cut.name = text.substr(1);
  return true;
}

uint64_t rank_of_score(const Elements& elements, const Cut& cut) {
  constexpr double kInfinity = std::numeric_limits<double>::infinity();
  if (cut.at == Cut::At::kBefore) return elements.rank_of(elements.lower_bound(cut.score, {}));
  if (cut.score == kInfinity) return elements.size();
  return elements.rank_of(elements.lower_bound(std::nextafter(cut.score, kInfinity), {}));
}

// REQUIRES: all members have this score.
uint64_t rank_of_name(const Elements& elements, double score, const Cut& cut) {
  if (cut.at == Cut::At::kBegin) return 0;
  if (cut.at == Cut::At::kEnd) return elements.size();
  const auto place = elements.lower_bound(score, cut.name);
  const bool found = !place.at_end() && place.row().name == cut.name;
  return elements.rank_of(place) + (found && cut.at == Cut::At::kBehind ? 1 : 0);
}

bool is_behind(std::string_view name, const Cut& cut) {
  if (cut.at == Cut::At::kBegin || cut.at == Cut::At::kEnd) return cut.at == Cut::At::kBegin;
  return name > cut.name || (name == cut.name && cut.at == Cut::At::kBefore);
}

// Names are in order only where all scores are equal, as these commands require. Where they are
// not, Redis promises nothing; here it is what it does with small sorted sets.
RankSpan span_by_name(const Elements& elements, const Cut& from, const Cut& to) {
  const uint64_t size = elements.size();
  if (size == 0) return {};
  const double score = elements.begin().row().score;
  if (elements.at_rank(size - 1).row().score == score) {
    return {rank_of_name(elements, score, from), rank_of_name(elements, score, to)};
  }
  RankSpan span;
  base::LongLoop loop;
  auto place = elements.begin();
  for (; !place.at_end() && !is_behind(place.row().name, from); place.next(), loop.step()) {
    ++span.first;
  }
  span.end = span.first;
  for (; !place.at_end() && !is_behind(place.row().name, to); place.next(), loop.step()) {
    ++span.end;
  }
  return span;
}

}  // namespace

bool read_limits(CommandContext& context, RangeBy by, std::string_view from, std::string_view to,
                 RangeLimits& limits) {
  limits.by = by;
  switch (by) {
    case RangeBy::kRank:
      return read_integer(context, from, limits.first_rank) &&
             read_integer(context, to, limits.last_rank);
    case RangeBy::kScore:
      if (parse_score_cut(from, false, limits.from) && parse_score_cut(to, true, limits.to)) {
        return true;
      }
      return fail_with(context, "ERR min or max is not a float");
    case RangeBy::kName:
      if (parse_name_cut(from, false, limits.from) && parse_name_cut(to, true, limits.to)) {
        return true;
      }
      return fail_with(context, "ERR min or max not valid string range item");
  }
  return false;
}

RankSpan find_span(const Elements& elements, const RangeLimits& limits) {
  if (limits.by == RangeBy::kRank) {
    const ListRange range = range_between(elements.size(), limits.first_rank, limits.last_rank);
    return {range.first, range.end()};
  }
  RankSpan span = limits.by == RangeBy::kScore ? RankSpan{rank_of_score(elements, limits.from),
                                                          rank_of_score(elements, limits.to)}
                                               : span_by_name(elements, limits.from, limits.to);
  span.end = std::max(span.first, span.end);  // the limits may be the wrong way round
  return span;
}

// Where names are out of order, Redis finds what the random levels of its skiplist lead to.
bool check_source_limits(CommandContext& context, const Elements& elements,
                         const RangeLimits& limits) {
  const uint64_t size = elements.size();
  if (limits.by != RangeBy::kName || size == 0 || !replays_source(context.node) ||
      elements.begin().row().score == elements.at_rank(size - 1).row().score) {
    return true;
  }
  for (const Cut& cut : {limits.from, limits.to}) {
    base::LongLoop loop;
    bool passed = false;
    for (auto place = elements.begin(); !place.at_end(); place.next(), loop.step()) {
      const bool behind = is_behind(place.row().name, cut);
      if (passed && !behind) {
        return fail_with(context,
                         "ERR cannot replay the source's command: the scores differ, so the order "
                         "of names is undefined");
      }
      passed = behind;
    }
  }
  return true;
}

}  // namespace kvorum::server
