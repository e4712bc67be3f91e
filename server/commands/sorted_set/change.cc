// Commands that add members to a sorted set, change scores or take members out.
#include <cmath>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/container/fixed_array.h"
#include "absl/container/flat_hash_map.h"
#include "base/long_work.h"
#include "server/commands/collections.h"
#include "server/commands/sorted_set/handlers.h"
#include "server/commands/sorted_set/rank_span.h"
#include "server/commands/sorted_set/source_zeros.h"
#include "server/engine/arguments.h"

namespace kvorum::server {

using storage::CollectionEvent;
using storage::Elements;
using storage::Entry;
using storage::ValueType;

namespace {

struct AddOptions {
  bool only_new = false;      // NX
  bool only_present = false;  // XX
  bool only_greater = false;  // GT
  bool only_less = false;     // LT
  bool count_changed = false;
  bool increment = false;
};

// Options may be anything that is not one of these: then the scores begin. Returns where.
size_t parse_add_options(resp::Arguments arguments, AddOptions& options) {
  for (size_t i = 2; i < arguments.size(); ++i) {
    if (is_word(arguments[i], "NX")) {
      options.only_new = true;
    } else if (is_word(arguments[i], "XX")) {
      options.only_present = true;
    } else if (is_word(arguments[i], "GT")) {
      options.only_greater = true;
    } else if (is_word(arguments[i], "LT")) {
      options.only_less = true;
    } else if (is_word(arguments[i], "CH")) {
      options.count_changed = true;
    } else if (is_word(arguments[i], "INCR")) {
      options.increment = true;
    } else {
      return i;
    }
  }
  return arguments.size();
}

// `words`: how many scores and members there are.
std::string_view error_in(const AddOptions& options, size_t words) {
  if (words == 0 || words % 2 != 0) return kSyntaxError;
  if (options.only_new && options.only_present) {
    return "ERR XX and NX options at the same time are not compatible";
  }
  if (options.only_new + options.only_greater + options.only_less > 1) {
    return "ERR GT, LT, and/or NX options at the same time are not compatible";
  }
  if (options.increment && words > 2) {
    return "ERR INCR option supports a single increment-element pair";
  }
  return {};
}

// What ZADD does to one sorted set.
class Adder {
 public:
  Adder(CommandContext& context, const Entry* entry, const AddOptions& options, size_t members)
      : options_(options),
        members_(elements_by_name(context, entry, ValueType::kSortedSet)),
        edit_(context, context.arguments[1], entry, ValueType::kSortedSet),
        zeros_(context, entry, members) {
    if (members > 1) scores_.reserve(members);
  }

  // `others`: more members are added, perhaps this one again. False if the new score is no number.
  bool add(double score, std::string_view name, bool others) {
    result_.reset();
    const std::optional<double> old = score_of(name);
    if (old ? options_.only_new : options_.only_present) return true;
    if (old && options_.increment) score += *old;
    if (std::isnan(score)) return false;
    if (old && options_.only_greater && score <= *old) return true;
    if (old && options_.only_less && score >= *old) return true;
    result_ = score;
    if (old == score) return true;
    edit_.put({.name = name, .score = zeros_.stored(name, score, !old)}, !old);
    ++(old ? changed_ : added_);
    if (others) scores_[name] = score;
    return true;
  }
  void make() {
    edit_.make(options_.increment ? CollectionEvent::kSortedSetIncrement
                                  : CollectionEvent::kSortedSetAdd);
  }
  // In a shared database an increment is logged as such. Without a condition so are all members,
  // also those that have their score already. `pairs`: the arguments that `scores` are from.
  void make_shared(resp::Arguments pairs, std::span<const double> scores) {
    const bool conditional =
        options_.only_new || options_.only_present || options_.only_greater || options_.only_less;
    if (options_.increment ? !result_.has_value() : conditional) return make();
    std::string meant;
    storage::begin_put(meant);
    base::LongLoop loop;
    for (size_t i = 0; i < scores.size(); ++i, loop.step()) {
      storage::append_row({.name = pairs[2 * i + 1], .score = scores[i]}, storage::RowTail::kScore,
                          meant);
    }
    if (options_.increment) {
      edit_.make_shared(CollectionEvent::kSortedSetIncrement, storage::ChangeKind::kAdd, meant);
    } else {
      edit_.make_shared(CollectionEvent::kSortedSetAdd, storage::ChangeKind::kElements, meant);
    }
  }

  [[nodiscard]] int64_t count() const { return added_ + (options_.count_changed ? changed_ : 0); }
  // The score of the last member; nothing if an option kept it from being changed.
  [[nodiscard]] std::optional<double> result() const { return result_; }

 private:
  std::optional<double> score_of(std::string_view name) const {
    if (!scores_.empty()) {  // even an empty map would hash the name
      if (const auto known = scores_.find(name); known != scores_.end()) return known->second;
    }
    const auto member = members_.find(name);
    return member.at_end() ? std::nullopt : std::optional(member.row().score);
  }

  const AddOptions options_;
  const storage::ElementsByName members_;
  CollectionEdit edit_;
  SourceZeros zeros_;
  absl::flat_hash_map<std::string_view, double> scores_;  // of those added so far
  int64_t added_ = 0;
  int64_t changed_ = 0;
  std::optional<double> result_;
};

// ZADD and ZINCRBY.
void add_members(CommandContext& context, AddOptions options) {
  const resp::Arguments pairs =
      context.arguments.subspan(parse_add_options(context.arguments, options));
  if (const std::string_view error = error_in(options, pairs.size()); !error.empty()) {
    return context.reply.error(error);
  }
  absl::FixedArray<double> scores(pairs.size() / 2);
  base::LongLoop loop;
  for (size_t i = 0; i < scores.size(); ++i, loop.step()) {
    if (!read_double(context, pairs[2 * i], scores[i])) return;
  }
  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kSortedSet)) return;
  Adder adder(context, entry, options, scores.size());
  for (size_t i = 0; i < scores.size(); ++i, loop.step()) {
    if (!adder.add(scores[i], pairs[2 * i + 1], scores.size() > 1)) {
      return context.reply.error("ERR resulting score is not a number (NaN)");
    }
  }
  context.keys.shared() ? adder.make_shared(pairs, {scores.data(), scores.size()}) : adder.make();
  if (!options.increment) return context.reply.integer(adder.count());
  const std::optional<double> result = adder.result();
  result ? context.reply.real(*result) : context.reply.null();
}

// ZREMRANGEBY…: key from to
void remove_span(CommandContext& context, RangeBy by, CollectionEvent event) {
  RangeLimits limits;
  if (!read_limits(context, by, context.arguments[2], context.arguments[3], limits)) return;
  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kSortedSet)) return;
  const Elements members = elements_of(context, entry, ValueType::kSortedSet);
  if (!check_source_limits(context, members, limits)) return;
  const RankSpan span = find_span(members, limits);
  CollectionEdit edit(context, context.arguments[1], entry, ValueType::kSortedSet);
  edit.take_range(span.first, span.size());
  edit.make(event);
  context.reply.integer(static_cast<int64_t>(span.size()));
}

}  // namespace

// ZADD key [NX | XX] [GT | LT] [CH] [INCR] score member [score member ...]
void zadd_command(CommandContext& context) { add_members(context, {}); }

// ZINCRBY key increment member
void zincrby_command(CommandContext& context) { add_members(context, {.increment = true}); }

// ZREM key member [member ...]
void zrem_command(CommandContext& context) {
  remove_named(context, ValueType::kSortedSet, CollectionEvent::kSortedSetRemove);
}

// ZREMRANGEBYRANK key start stop
void zremrangebyrank_command(CommandContext& context) {
  remove_span(context, RangeBy::kRank, CollectionEvent::kSortedSetRemoveByRank);
}

// ZREMRANGEBYSCORE key min max
void zremrangebyscore_command(CommandContext& context) {
  remove_span(context, RangeBy::kScore, CollectionEvent::kSortedSetRemoveByScore);
}

// ZREMRANGEBYLEX key min max
void zremrangebylex_command(CommandContext& context) {
  remove_span(context, RangeBy::kName, CollectionEvent::kSortedSetRemoveByLex);
}

}  // namespace kvorum::server
