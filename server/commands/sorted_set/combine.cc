// Unions, intersections and differences of sorted sets. A set may take part too: its members have
// the score 1.
#include <algorithm>
#include <climits>
#include <cmath>
#include <span>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/long_work.h"
#include "base/text.h"
#include "server/commands/collections.h"
#include "server/commands/sorted_set/handlers.h"
#include "server/commands/sorted_set/member_reply.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"

namespace kvorum::server {

using storage::CollectionEvent;
using storage::Elements;
using storage::Entry;
using storage::Row;
using storage::ValueType;

namespace {

enum class Operation : uint8_t { kUnion, kIntersection, kDifference };
enum class Aggregate : uint8_t { kSum, kLowest, kHighest, kCount };

struct Source {
  Elements members;
  storage::ElementsByName by_name;
  uint64_t size = 0;
  double weight = 1;
  bool has_scores = false;  // otherwise each member has the score 1

  [[nodiscard]] double score_of(const Row& member) const { return has_scores ? member.score : 1; }
};

struct Combination {
  KeyAccess& keys;  // if the command is refused, there is no result
  Operation operation = Operation::kUnion;
  bool store = false;
  bool count_only = false;  // ZINTERCARD
  std::vector<Source> sources = {};
  Aggregate aggregate = Aggregate::kSum;
  bool with_scores = false;
  uint64_t limit = 0;                // 0: none
  mutable base::LongLoop loop = {};  // one for all sources, which may be many and small
};

// Half the size of a Row, for sorting.
struct ScoredName {
  std::string_view name;
  double score = 0;

  [[nodiscard]] Row row() const { return {.name = name, .score = score}; }
};
// Reserve its room beforehand: moving millions of them would take too long between heartbeats.
using Members = std::vector<ScoredName>;

// --- Arguments.

// numkeys key [key ...], from the argument `first` on. Returns where they end; 0 if it has replied
// with an error, or is refused.
size_t read_sources(CommandContext& context, size_t first, Combination& combination) {
  int64_t count = 0;
  if (!read_integer(context, context.arguments[first], count)) return 0;
  if (count < 1) {
    context.reply.error(base::concat("ERR at least 1 input key is needed for '",
                                     context.command.name, "' command"));
    return 0;
  }
  const resp::Arguments rest = context.arguments.subspan(first + 1);
  if (static_cast<uint64_t>(count) > rest.size()) {
    context.reply.error(kSyntaxError);
    return 0;
  }
  // Sorting them takes half as much again.
  if (!context.keys.has_room(static_cast<size_t>(count) * sizeof(Source) * 3 / 2)) return 0;
  combination.sources.reserve(static_cast<size_t>(count));
  for (const std::string_view key : rest.first(static_cast<size_t>(count))) {
    combination.loop.step();
    const Entry* entry = context.keys.lookup(key, Lookup::kRead);
    const bool set = entry != nullptr && entry->type() == ValueType::kSet;
    const ValueType type = set ? ValueType::kSet : ValueType::kSortedSet;
    if (refuse_other_type(context, entry, type)) return 0;
    const Elements members = elements_of(context, entry, type);
    combination.sources.push_back(
        {members, elements_by_name(context, entry, type), members.size(), 1, !set});
  }
  return first + 1 + static_cast<size_t>(count);
}

bool read_weights(CommandContext& context, size_t first, std::vector<Source>& sources) {
  base::LongLoop loop;
  for (Source& source : sources) {
    loop.step();
    if (!read_double(context, context.arguments[first++], source.weight,
                     "ERR weight value is not a float")) {
      return false;
    }
  }
  return true;
}

bool parse_aggregate(std::string_view word, Aggregate& aggregate) {
  if (is_word(word, "SUM")) {
    aggregate = Aggregate::kSum;
  } else if (is_word(word, "MIN")) {
    aggregate = Aggregate::kLowest;
  } else if (is_word(word, "MAX")) {
    aggregate = Aggregate::kHighest;
  } else if (is_word(word, "COUNT")) {
    aggregate = Aggregate::kCount;
  } else {
    return false;
  }
  return true;
}

// Takes the option at `at`, and moves `at` behind it. False if it has replied with an error.
bool read_combination_option(CommandContext& context, size_t& at, Combination& combination) {
  const std::string_view option = context.arguments[at];
  const size_t left = context.arguments.size() - at - 1;
  const size_t sources = combination.sources.size();
  const bool weighs = combination.operation != Operation::kDifference && !combination.count_only;
  if (weighs && left >= sources && is_word(option, "WEIGHTS")) {
    if (!read_weights(context, at + 1, combination.sources)) return false;
    at += 1 + sources;
  } else if (weighs && left >= 1 && is_word(option, "AGGREGATE") &&
             parse_aggregate(context.arguments[at + 1], combination.aggregate)) {
    at += 2;
  } else if (!combination.store && !combination.count_only && is_word(option, "WITHSCORES")) {
    combination.with_scores = true;
    at += 1;
  } else if (combination.count_only && left >= 1 && is_word(option, "LIMIT")) {
    int64_t limit = 0;
    if (!read_integer_between(context, context.arguments[at + 1], 0, LONG_MAX, limit,
                              "ERR LIMIT can't be negative")) {
      return false;
    }
    combination.limit = static_cast<uint64_t>(limit);
    at += 2;
  } else {
    return fail_with(context, kSyntaxError);
  }
  return true;
}

bool read_combination(CommandContext& context, Combination& combination) {
  size_t at = read_sources(context, combination.store ? 2 : 1, combination);
  if (at == 0) return false;
  while (at < context.arguments.size()) {
    if (!read_combination_option(context, at, combination)) return false;
  }
  if (combination.aggregate == Aggregate::kCount) {
    // It is the sum of the weights.
    combination.aggregate = Aggregate::kSum;
    for (Source& source : combination.sources) source.has_scores = false;
  }
  if (combination.operation != Operation::kDifference) {
    // The order shows in sums, which are rounded.
    std::stable_sort(combination.sources.begin(), combination.sources.end(),
                     [&](const Source& a, const Source& b) {
                       combination.loop.step();
                       return a.size < b.size;
                     });
  }
  return true;
}

// --- Scores. Infinite ones can give no number: that counts as 0.

double number_or_zero(double score) { return std::isnan(score) ? 0 : score; }

double aggregate_scores(Aggregate aggregate, double score, double other) {
  if (aggregate == Aggregate::kSum) return number_or_zero(score + other);
  const bool takes_other = aggregate == Aggregate::kLowest ? other < score : other > score;
  return takes_other ? other : score;
}

// --- Members. Their names point into the sources.

template <typename Visit>  // returns false to end it
void visit_members(const Combination& combination, const Source& source, Visit visit) {
  for (auto place = source.members.begin(); !place.at_end(); place.next()) {
    const Row member = place.row();
    combination.loop.step_over(member.name.size());
    if (!visit(member)) return;
  }
}

uint64_t total_size(std::span<const Source> sources) {
  uint64_t size = 0;
  for (const Source& source : sources) size += source.size;
  return size;
}

bool reserve_members(const Combination& combination, uint64_t count, Members& members) {
  if (!combination.keys.has_room(count * sizeof(ScoredName))) return false;
  members.reserve(count);
  return true;
}

// The members of several sources with their aggregated scores. They are spread over many tables:
// one with millions of them would grow for so long that the node misses its heartbeats.
class UnitedSources {
 public:
  UnitedSources(const Combination& combination, std::span<const Source> sources)
      : tables_(std::clamp<uint64_t>(total_size(sources) / kMembersPerTable, 1, kMaxTables)) {
    uint64_t largest = 0;
    for (const Source& source : sources) largest = std::max(largest, source.size);
    for (auto& table : tables_) {
      table.reserve(largest / tables_.size());
      combination.loop.step(table.capacity());
      if (!combination.keys.has_room(0)) return;
    }
    for (const Source& source : sources) {
      if (combination.keys.refused()) return;
      visit_members(combination, source, [&](const Row& member) {
        const double score = number_or_zero(source.weight * source.score_of(member));
        Table& table = tables_[table_of(member.name)];
        const size_t slots = table.capacity();
        const auto [known, is_new] = table.try_emplace(member.name, score);
        if (!is_new) known->second = aggregate_scores(combination.aggregate, known->second, score);
        size_ += is_new ? 1 : 0;
        return table.capacity() == slots || combination.keys.has_room(0);
      });
    }
  }

  [[nodiscard]] bool has(std::string_view name) const {
    return tables_[table_of(name)].contains(name);
  }
  [[nodiscard]] Members members(const Combination& combination) const {
    Members all;
    if (!reserve_members(combination, size_, all)) return all;
    base::LongLoop loop;
    for (const auto& table : tables_) {
      for (const auto& [name, score] : table) all.push_back({.name = name, .score = score});
      loop.step(table.size());
    }
    return all;
  }

 private:
  using Table = absl::flat_hash_map<std::string_view, double>;

  static constexpr uint64_t kMembersPerTable = 4096;
  static constexpr uint64_t kMaxTables = 65536;

  [[nodiscard]] size_t table_of(std::string_view name) const {
    return tables_.size() == 1 ? 0 : std::hash<std::string_view>()(name) % tables_.size();
  }

  std::vector<Table> tables_;
  uint64_t size_ = 0;
};

Members unite(const Combination& combination) {
  return UnitedSources(combination, combination.sources).members(combination);
}

// The member's score in all sources together. False if one of them lacks it.
bool intersect(const Combination& combination, const Row& member, double& score) {
  const std::vector<Source>& sources = combination.sources;
  score = number_or_zero(sources[0].weight * sources[0].score_of(member));
  for (size_t i = 1; i < sources.size(); ++i) {
    combination.loop.step_over(member.name.size());
    const auto other = sources[i].by_name.find(member.name);
    if (other.at_end()) return false;
    score = aggregate_scores(combination.aggregate, score,
                             sources[i].weight * sources[i].score_of(other.row()));
  }
  return true;
}

Members intersection(const Combination& combination) {
  Members members;
  if (!reserve_members(combination, combination.sources[0].size, members)) return members;
  visit_members(combination, combination.sources[0], [&](const Row& member) {
    double score = 0;
    if (intersect(combination, member, score)) {
      members.push_back({.name = member.name, .score = score});
    }
    return true;
  });
  return members;
}

Members difference(const Combination& combination) {
  const Source& first = combination.sources[0];
  const auto others = std::span(combination.sources).subspan(1);
  // Many small sources are first put into one, or each member would be looked up in all of them.
  const size_t joined = total_size(others) < first.size * others.size() / 2 ? others.size() : 0;
  const UnitedSources united(combination, others.first(joined));
  Members members;
  if (!reserve_members(combination, first.size, members)) return members;
  visit_members(combination, first, [&](const Row& member) {
    if (united.has(member.name)) return true;
    for (const Source& other : others.subspan(joined)) {
      combination.loop.step_over(member.name.size());
      if (!other.by_name.find(member.name).at_end()) return true;
    }
    members.push_back({.name = member.name, .score = first.score_of(member)});
    return true;
  });
  return members;
}

Members combine(const Combination& combination) {
  Members members = combination.operation == Operation::kUnion          ? unite(combination)
                    : combination.operation == Operation::kIntersection ? intersection(combination)
                                                                        : difference(combination);
  base::LongLoop loop;
  std::sort(members.begin(), members.end(), [&loop](const ScoredName& a, const ScoredName& b) {
    loop.step_over(std::min(a.name.size(), b.name.size()));
    return a.score != b.score ? a.score < b.score : a.name < b.name;
  });
  return members;
}

// --- Commands.

void reply_combination(CommandContext& context, Operation operation) {
  Combination combination{.keys = context.keys, .operation = operation};
  if (!read_combination(context, combination)) return;
  const MemberForm form = combination.with_scores ? form_with_scores(context) : MemberForm::kAlone;
  const Members members = combine(combination);
  if (context.keys.refused()) return;
  begin_members(context, members.size(), form);
  for (const ScoredName& member : members) {
    reply_member(context, member.row(), form);
    combination.loop.step();
  }
}

void store_combination(CommandContext& context, Operation operation, CollectionEvent event) {
  Combination combination{.keys = context.keys, .operation = operation, .store = true};
  if (!read_combination(context, combination)) return;
  NewCollection result(context, ValueType::kSortedSet);
  for (const ScoredName& member : combine(combination)) {
    result.add(member.row());
    combination.loop.step();
  }
  if (context.keys.refused()) return;
  result.store(context.arguments[1], event);
  context.reply.integer(static_cast<int64_t>(result.size()));
}

}  // namespace

// ZUNION numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE SUM | MIN | MAX | COUNT]
// [WITHSCORES]
void zunion_command(CommandContext& context) { reply_combination(context, Operation::kUnion); }

// ZINTER: as ZUNION
void zinter_command(CommandContext& context) {
  reply_combination(context, Operation::kIntersection);
}

// ZDIFF numkeys key [key ...] [WITHSCORES]
void zdiff_command(CommandContext& context) { reply_combination(context, Operation::kDifference); }

// ZUNIONSTORE destination numkeys key [key ...] [WEIGHTS weight [weight ...]]
// [AGGREGATE SUM | MIN | MAX | COUNT]
void zunionstore_command(CommandContext& context) {
  store_combination(context, Operation::kUnion, CollectionEvent::kSortedSetUnionStore);
}

// ZINTERSTORE: as ZUNIONSTORE
void zinterstore_command(CommandContext& context) {
  store_combination(context, Operation::kIntersection,
                    CollectionEvent::kSortedSetIntersectionStore);
}

// ZDIFFSTORE destination numkeys key [key ...]
void zdiffstore_command(CommandContext& context) {
  store_combination(context, Operation::kDifference, CollectionEvent::kSortedSetDifferenceStore);
}

// ZINTERCARD numkeys key [key ...] [LIMIT limit]
void zintercard_command(CommandContext& context) {
  Combination combination{
      .keys = context.keys, .operation = Operation::kIntersection, .count_only = true};
  if (!read_combination(context, combination)) return;
  uint64_t count = 0;
  visit_members(combination, combination.sources[0], [&](const Row& member) {
    double score = 0;
    if (intersect(combination, member, score)) ++count;
    return combination.limit == 0 || count < combination.limit;
  });
  context.reply.integer(static_cast<int64_t>(count));
}

}  // namespace kvorum::server
