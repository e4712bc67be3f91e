// Commands that change lists at their ends.
#include "server/commands/list/ends.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/long_work.h"
#include "server/commands/collections.h"
#include "server/commands/list/handlers.h"
#include "server/commands/pop_arguments.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"

namespace kvorum::server {

using storage::ChangeKind;
using storage::CollectionEvent;
using storage::Elements;
using storage::Entry;
using storage::ValueType;

namespace {

// Pushes one element after the other. Returns how many there are then.
uint64_t push_elements(CommandContext& context, std::string_view key, const Entry* entry,
                       ListEnd end, resp::Arguments elements) {
  const uint64_t size = elements_of(context, entry, ValueType::kList).size();
  CollectionEdit edit(context, key, entry, ValueType::kList);
  const bool left = end == ListEnd::kLeft, shared = context.keys.shared();
  edit.exchange(left || shared ? 0 : size, 0);
  if (left) {
    for (size_t i = elements.size(); i > 0; --i) edit.push(elements[i - 1]);
  } else {
    for (const std::string_view element : elements) edit.push(element);
  }
  const auto event = left ? CollectionEvent::kListPushLeft : CollectionEvent::kListPushRight;
  if (shared) [[unlikely]] {
    edit.make_shared(event, left ? ChangeKind::kPushLeft : ChangeKind::kPushRight);
  } else {
    edit.make(event);
  }
  return size + elements.size();
}

// The `count` elements at this end. REQUIRES: there are so many.
ListRange range_at(ListEnd end, uint64_t size, uint64_t count) {
  return {end == ListEnd::kLeft ? 0 : size - count, count};
}

void drop_elements(CommandContext& context, std::string_view key, const Entry* entry, ListEnd end,
                   ListRange range) {
  const auto event =
      end == ListEnd::kLeft ? CollectionEvent::kListPopLeft : CollectionEvent::kListPopRight;
  if (context.keys.shared()) [[unlikely]] {
    return remove_shared_values(context, key, entry, {&range, 1}, end, event);
  }
  CollectionEdit edit(context, key, entry, ValueType::kList);
  edit.exchange(range.first, range.count);
  edit.make(event);
}

// REQUIRES: the entry is a list.
void pop_from_list(CommandContext& context, std::string_view key, const Entry* entry,
                   const ListPop& pop) {
  const Elements elements = elements_of(context, entry, ValueType::kList);
  const uint64_t size = elements.size();
  const ListRange range = range_at(pop.end, size, std::min(pop.count, size));
  if (pop.with_key) {
    context.reply.array(2);
    context.reply.bulk(key);
  }
  if (pop.has_count) context.reply.array(range.count);
  visit_range(elements, range, pop.end, [&context](uint64_t, std::string_view element) {
    context.reply.bulk(element);
    return true;
  });
  if (range.count > 0) drop_elements(context, key, entry, pop.end, range);
}

// LPUSH and RPUSH; with `only_existing` LPUSHX and RPUSHX.
void push_command(CommandContext& context, ListEnd end, bool only_existing) {
  const std::string_view key = context.arguments[1];
  const Entry* entry = context.keys.lookup(key, Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kList)) return;
  if (entry == nullptr && only_existing) return context.reply.integer(0);
  const uint64_t size = push_elements(context, key, entry, end, context.arguments.subspan(2));
  context.reply.integer(static_cast<int64_t>(size));
}

// LPOP and RPOP.
void pop_command(CommandContext& context, ListEnd end) {
  const resp::Arguments arguments = context.arguments;
  if (arguments.size() > 3) return reply_wrong_arity(context);
  ListPop pop{.keys = arguments.subspan(1, 1), .end = end, .has_count = arguments.size() == 3};
  if (pop.has_count && !read_pop_count(context, pop.count)) return;
  if (pop_elements(context, pop)) return;
  if (pop.has_count) {
    context.reply.null_array();
  } else {
    context.reply.null();
  }
}

bool read_list_end(CommandContext& context, std::string_view word, ListEnd& end) {
  end = is_word(word, "RIGHT") ? ListEnd::kRight : ListEnd::kLeft;
  if (end == ListEnd::kRight || is_word(word, "LEFT")) return true;
  return fail_with(context, kSyntaxError);
}

struct MovedAmount {
  int64_t count = 1;
  bool exactly = false;
  bool keeps_order = false;
};

bool read_moved_amount(CommandContext& context, MovedAmount& amount) {
  const resp::Arguments words = context.arguments.subspan(5);
  if (words.empty()) return true;
  if (words.size() != 3) return fail_with(context, kSyntaxError);
  amount.exactly = is_word(words[0], "EXACTLY");
  amount.keeps_order = is_word(words[2], "BULK");
  if ((!amount.exactly && !is_word(words[0], "COUNT")) ||
      (!amount.keeps_order && !is_word(words[2], "OBO")))
    return fail_with(context, kSyntaxError);
  return read_integer_between(context, words[1], 1, LONG_MAX, amount.count,
                              "ERR count should be greater than 0");
}

// As if all were popped before the first is pushed. A list that is its own destination must
// not become empty in between, or it would lose its expiry.
void move_elements(CommandContext& context, const ListMove& move, resp::Arguments pushed) {
  const auto find = [&](std::string_view key) { return context.keys.lookup(key, Lookup::kPeek); };
  const auto push = [&] {
    push_elements(context, move.destination, find(move.destination), move.to, pushed);
  };
  const auto drop = [&](ListEnd end) {
    const Entry* source = find(move.source);
    const uint64_t size = elements_of(context, source, ValueType::kList).size();
    drop_elements(context, move.source, source, end, range_at(end, size, pushed.size()));
  };
  const bool in_place = move.source == move.destination && move.from == move.to;
  if (in_place &&
      elements_of(context, find(move.source), ValueType::kList).size() > pushed.size()) {
    drop(move.from);
    return push();
  }
  push();
  const ListEnd other_end = move.to == ListEnd::kLeft ? ListEnd::kRight : ListEnd::kLeft;
  if (!context.keys.refused()) drop(in_place ? other_end : move.from);
}

}  // namespace

void remove_shared_values(CommandContext& context, std::string_view key, const Entry* entry,
                          std::span<const ListRange> ranges, ListEnd from, CollectionEvent event) {
  const Elements elements = elements_of(context, entry, ValueType::kList);
  CollectionEdit edit(context, key, entry, ValueType::kList);
  edit.exchange(0, 0);
  uint64_t bytes = 0;
  base::LongLoop loop;
  for (const ListRange& range : ranges) {
    visit_range(elements, range, ListEnd::kLeft, [&](uint64_t, std::string_view element) {
      edit.push(element);
      bytes += 1 + element.size();
      return !refuse_too_large(context, 0, bytes);
    });
    if (context.keys.refused()) return;
    loop.step();
  }
  edit.make_shared(event,
                   from == ListEnd::kLeft ? ChangeKind::kRemoveLeft : ChangeKind::kRemoveRight);
}

bool pop_elements(CommandContext& context, const ListPop& pop) {
  base::LongLoop loop;
  for (const std::string_view key : pop.keys) {
    loop.step();
    const Entry* entry = context.keys.lookup(key, Lookup::kWrite);
    if (refuse_other_type(context, entry, ValueType::kList)) return true;
    if (entry == nullptr) continue;
    pop_from_list(context, key, entry, pop);
    return true;
  }
  return false;
}

bool read_list_pop(CommandContext& context, size_t first, ListPop& pop) {
  PopArguments arguments;
  if (!read_pop_arguments(context, first, {"LEFT", "RIGHT"}, arguments)) return false;
  pop = {.keys = arguments.keys,
         .end = arguments.end == 0 ? ListEnd::kLeft : ListEnd::kRight,
         .count = arguments.count,
         .has_count = true,
         .with_key = true};
  return true;
}

bool move_element(CommandContext& context, const ListMove& move) {
  const Entry* source = context.keys.lookup(move.source, Lookup::kWrite);
  if (source == nullptr) return false;
  if (refuse_other_type(context, source, ValueType::kList)) return true;
  const Entry* destination = context.keys.lookup(move.destination, Lookup::kWrite);
  if (refuse_other_type(context, destination, ValueType::kList)) return true;

  const Elements elements = elements_of(context, source, ValueType::kList);
  const auto place = elements.at_rank(range_at(move.from, elements.size(), 1).first);
  const std::string element = base::copy_of_long(place.row().name);
  const std::string_view pushed = element;
  push_elements(context, move.destination, destination, move.to, {&pushed, 1});
  // The destination may be the same list: then it is longer now.
  source = context.keys.lookup(move.source, Lookup::kPeek);
  const uint64_t size = elements_of(context, source, ValueType::kList).size();
  drop_elements(context, move.source, source, move.from, range_at(move.from, size, 1));
  context.reply.bulk(element);
  return true;
}

bool read_list_move(CommandContext& context, ListMove& move) {
  const resp::Arguments arguments = context.arguments;
  move.source = arguments[1];
  move.destination = arguments[2];
  return read_list_end(context, arguments[3], move.from) &&
         read_list_end(context, arguments[4], move.to);
}

// LPUSH key element [element ...]
void lpush_command(CommandContext& context) { push_command(context, ListEnd::kLeft, false); }

// RPUSH key element [element ...]
void rpush_command(CommandContext& context) { push_command(context, ListEnd::kRight, false); }

// LPUSHX key element [element ...]
void lpushx_command(CommandContext& context) { push_command(context, ListEnd::kLeft, true); }

// RPUSHX key element [element ...]
void rpushx_command(CommandContext& context) { push_command(context, ListEnd::kRight, true); }

// LPOP key [count]
void lpop_command(CommandContext& context) { pop_command(context, ListEnd::kLeft); }

// RPOP key [count]
void rpop_command(CommandContext& context) { pop_command(context, ListEnd::kRight); }

// LMPOP numkeys key [key ...] LEFT | RIGHT [COUNT count]
void lmpop_command(CommandContext& context) {
  ListPop pop;
  if (read_list_pop(context, 1, pop) && !pop_elements(context, pop)) context.reply.null_array();
}

// LMOVE source destination LEFT | RIGHT LEFT | RIGHT
void lmove_command(CommandContext& context) {
  ListMove move;
  if (read_list_move(context, move) && !move_element(context, move)) context.reply.null();
}

// LMOVEM source destination LEFT | RIGHT LEFT | RIGHT [COUNT n | EXACTLY n OBO | BULK]
void lmovem_command(CommandContext& context) {
  ListMove move;
  MovedAmount amount;
  if (!read_list_move(context, move) || !read_moved_amount(context, amount)) return;
  const Entry* source = context.keys.lookup(move.source, Lookup::kWrite);
  if (refuse_other_type(context, source, ValueType::kList)) return;
  const Elements elements = elements_of(context, source, ValueType::kList);
  const auto wanted = static_cast<uint64_t>(amount.count);
  if (elements.size() < (amount.exactly ? wanted : 1)) return context.reply.null();
  if (refuse_other_type(context, context.keys.lookup(move.destination, Lookup::kWrite),
                        ValueType::kList))
    return;
  const bool to_left = move.to == ListEnd::kLeft;
  const ListEnd first_pushed = !amount.keeps_order ? move.from
                               : to_left           ? ListEnd::kRight
                                                   : ListEnd::kLeft;
  std::vector<std::string> copies;
  uint64_t bytes = 0;
  visit_range(elements, range_at(move.from, elements.size(), std::min(wanted, elements.size())),
              first_pushed, [&](uint64_t, std::string_view element) {
                bytes += 1 + element.size();
                return !refuse_too_large(context, 0, bytes) &&
                       context.keys.append(copies, base::copy_of_long(element));
              });
  if (context.keys.refused()) return;
  move_elements(context, move, std::vector<std::string_view>(copies.begin(), copies.end()));
  context.reply.array(copies.size());
  base::LongLoop loop;
  for (size_t i = 0; i < copies.size(); ++i, loop.step())
    context.reply.bulk(copies[to_left ? copies.size() - 1 - i : i]);
}

// RPOPLPUSH source destination
void rpoplpush_command(CommandContext& context) {
  const ListMove move{.source = context.arguments[1], .destination = context.arguments[2]};
  if (!move_element(context, move)) context.reply.null();
}

}  // namespace kvorum::server
