// Commands that change lists anywhere.
#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "server/commands/collections.h"
#include "server/commands/list/ends.h"
#include "server/commands/list/handlers.h"
#include "server/commands/list/range.h"
#include "server/commands/logged_events.h"
#include "server/engine/arguments.h"

namespace kvorum::server {

using storage::CollectionEvent;
using storage::Elements;
using storage::Entry;
using storage::ValueType;

namespace {

// The changes of one command repeat its key for about so many bytes at most.
constexpr size_t kMaxRepeatedBytes = size_t{1} << 20;
constexpr size_t kChangeOverheadBytes = 128;

size_t most_changes(std::string_view key) {
  return 2 + kMaxRepeatedBytes / (key.size() + kChangeOverheadBytes);
}

// What LREM takes away.
struct EqualRanges {
  uint64_t elements = 0;
  // Neighbours make one range, and the ranges are in the order of the list.
  std::vector<ListRange> ranges;
  bool has_all = true;  // false: there are more ranges than were wanted
};

// `count`: at most so many, from the end of the list if it is negative; 0: all.
EqualRanges find_equal(CommandContext& context, const Elements& elements, int64_t count,
                       std::string_view wanted, size_t most_ranges = SIZE_MAX) {
  EqualRanges result;
  std::vector<ListRange>& found = result.ranges;
  const ListEnd from = count < 0 ? ListEnd::kRight : ListEnd::kLeft;
  auto left = static_cast<uint64_t>(count);
  if (count < 0) left = uint64_t{0} - left;
  base::LongLoop loop;
  visit_range(elements, {0, elements.size()}, from, [&](uint64_t rank, std::string_view element) {
    loop.step_over(wanted.size());
    if (element != wanted) return true;
    ++result.elements;
    if (!found.empty() && found.back().end() == rank) {
      ++found.back().count;
    } else if (!found.empty() && found.back().first == rank + 1) {
      found.back() = {rank, found.back().count + 1};
    } else if (found.size() == most_ranges) {
      result.has_all = false;
    } else if (!context.keys.append(found, ListRange{rank, 1})) {
      return false;
    }
    return --left != 0;  // if it began at 0, this does not end the search
  });
  if (from == ListEnd::kRight) std::reverse(found.begin(), found.end());
  return result;
}

// Ranges with no more elements between them than this are taken away by one change, which puts
// back what was between them. It logs more than a change for each range. But every change repeats
// the key and has an inverse of its own, so there must not be too many.
uint64_t joined_distance(const std::vector<ListRange>& ranges, std::string_view key) {
  const size_t most = most_changes(key);
  if (ranges.size() <= most) return 0;
  std::vector<uint64_t> distances;
  distances.reserve(ranges.size() - 1);
  for (size_t i = 1; i < ranges.size(); ++i) {
    distances.push_back(ranges[i].first - ranges[i - 1].end());
  }
  const auto widest = distances.begin() + static_cast<ptrdiff_t>(most - 1);
  std::nth_element(distances.begin(), widest, distances.end(), std::greater<>());
  return *widest;
}

// Takes the ranges away, the last ones first: so those before them stay where they are.
void remove_ranges(CommandContext& context, const Entry* entry, std::vector<ListRange> ranges,
                   CollectionEvent event) {
  const std::string_view key = context.arguments[1];
  const uint64_t distance = joined_distance(ranges, key);
  while (!ranges.empty() && !context.keys.refused()) {
    size_t first = ranges.size() - 1;
    while (first > 0 && ranges[first].first - ranges[first - 1].end() <= distance) --first;
    const Elements elements = elements_of(context, entry, ValueType::kList);
    CollectionEdit edit(context, key, entry, ValueType::kList);
    edit.exchange(ranges[first].first, ranges.back().end() - ranges[first].first);
    for (size_t i = first + 1; i < ranges.size(); ++i) {
      const uint64_t begin = ranges[i - 1].end();
      visit_range(elements, {begin, ranges[i].first - begin}, ListEnd::kLeft,
                  [&edit](uint64_t, std::string_view element) {
                    edit.push(element);
                    return true;
                  });
    }
    ranges.resize(first);
    edit.make(ranges.empty() ? event : CollectionEvent::kNone);
    if (!ranges.empty()) entry = context.keys.lookup(key, Lookup::kPeek);
  }
}

// `gone`: at most one range at each end.
void trim_shared_list(CommandContext& context, const Entry* entry,
                      const std::vector<ListRange>& gone) {
  const std::string_view key = context.arguments[1];
  if (gone.empty()) return context.keys.notify('l', "ltrim", key, context.session.database);
  if (gone.size() == 2) {
    remove_shared_values(context, key, entry, {&gone.back(), 1}, ListEnd::kRight,
                         CollectionEvent::kNone);
    if (context.keys.refused()) return;
    entry = context.keys.lookup(key, Lookup::kPeek);
  }
  const ListEnd from = gone.front().first == 0 ? ListEnd::kLeft : ListEnd::kRight;
  remove_shared_values(context, key, entry, {&gone.front(), 1}, from, CollectionEvent::kListTrim);
}

}  // namespace

// LSET key index element
void lset_command(CommandContext& context) {
  const std::string_view key = context.arguments[1];
  const Entry* entry = context.keys.lookup(key, Lookup::kWrite);
  if (entry == nullptr) return context.reply.error(kNoSuchKey);
  if (refuse_other_type(context, entry, ValueType::kList)) return;
  int64_t index = 0;
  if (!read_integer(context, context.arguments[2], index)) return;
  const uint64_t size = elements_of(context, entry, ValueType::kList).size();
  const ListRange found = range_between(size, index, index);
  if (found.count == 0) return context.reply.error("ERR index out of range");
  CollectionEdit edit(context, key, entry, ValueType::kList);
  edit.exchange(found.first, 1);
  edit.push(context.arguments[3]);
  edit.make(CollectionEvent::kListSet);
  context.reply.ok();
}

// LINSERT key BEFORE|AFTER pivot element
void linsert_command(CommandContext& context) {
  const std::string_view key = context.arguments[1];
  const bool after = is_word(context.arguments[2], "AFTER");
  if (!after && !is_word(context.arguments[2], "BEFORE")) return context.reply.error(kSyntaxError);
  const Entry* entry = context.keys.lookup(key, Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kList)) return;
  if (entry == nullptr) return context.reply.integer(0);
  const Elements elements = elements_of(context, entry, ValueType::kList);
  const std::vector<ListRange> pivot =
      find_equal(context, elements, 1, context.arguments[3]).ranges;
  if (pivot.empty()) return context.reply.integer(-1);
  const uint64_t size = elements.size() + 1;
  CollectionEdit edit(context, key, entry, ValueType::kList);
  edit.exchange(after ? pivot[0].end() : pivot[0].first, 0);
  edit.push(context.arguments[4]);
  edit.make(CollectionEvent::kListInsert);
  context.reply.integer(static_cast<int64_t>(size));
}

// LREM key count element
void lrem_command(CommandContext& context) {
  int64_t count = 0;
  if (!read_integer(context, context.arguments[2], count)) return;
  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kList)) return;
  if (entry == nullptr) return context.reply.integer(0);
  const std::string_view key = context.arguments[1], element = context.arguments[3];
  const Elements elements = elements_of(context, entry, ValueType::kList);
  // With too many ranges, remove_ranges() would log what lies between them.
  const bool is_long =
      must_log_range(context, entry->value_bytes() + elements.size() * sizeof(ListRange));
  EqualRanges found =
      find_equal(context, elements, count, element, is_long ? most_changes(key) : SIZE_MAX);
  if (context.keys.refused()) return;
  if (!found.has_all) {
    CollectionEdit edit(context, key, entry, ValueType::kList);
    edit.take_equal({found.elements, /*from_end=*/count < 0, element});
    edit.make(CollectionEvent::kListRemove);
  } else if (found.elements != 0 && context.keys.shared()) {
    remove_shared_values(context, key, entry, found.ranges,
                         count < 0 ? ListEnd::kRight : ListEnd::kLeft,
                         CollectionEvent::kListRemove);
  } else {
    remove_ranges(context, entry, std::move(found.ranges), CollectionEvent::kListRemove);
  }
  context.reply.integer(static_cast<int64_t>(found.elements));
}

// LTRIM key start stop
void ltrim_command(CommandContext& context) {
  const std::string_view key = context.arguments[1];
  int64_t start = 0;
  int64_t stop = 0;
  if (!read_integer(context, context.arguments[2], start)) return;
  if (!read_integer(context, context.arguments[3], stop)) return;
  const Entry* entry = context.keys.lookup(key, Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kList)) return;
  context.reply.ok();
  if (entry == nullptr) return;
  const uint64_t size = elements_of(context, entry, ValueType::kList).size();
  const ListRange kept = range_between(size, start, stop);
  std::vector<ListRange> gone;
  if (kept.count == 0) {
    gone = {{0, size}};
  } else {
    if (kept.first > 0) gone.push_back({0, kept.first});
    if (kept.end() < size) gone.push_back({kept.end(), size - kept.end()});
  }
  if (context.keys.shared()) return trim_shared_list(context, entry, gone);
  // Lists are often trimmed after every push, so if all is kept, an empty change is logged only if
  // somebody may notice it.
  if (gone.empty() && logs_empty_changes(context)) gone.push_back({size, 0});
  if (gone.empty()) context.keys.notify('l', "ltrim", key, context.session.database);
  remove_ranges(context, entry, gone, CollectionEvent::kListTrim);
}

}  // namespace kvorum::server
