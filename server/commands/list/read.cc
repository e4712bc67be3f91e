// Commands that read a list.
#include <cstdlib>
#include <string_view>

#include "server/commands/collections.h"
#include "server/commands/list/handlers.h"
#include "server/commands/list/range.h"
#include "server/engine/arguments.h"

namespace kvorum::server {

using storage::Elements;
using storage::Entry;
using storage::ValueType;

namespace {

struct PositionOptions {
  int64_t rank = 1;        // which match is the first to be answered; negative: from the end
  int64_t count = 1;       // 0: all
  bool has_count = false;  // then the reply is an array
  int64_t max_length = 0;  // how many elements are looked at; 0: all
};

// Options of LPOS, from the fourth argument on. False: it has replied with an error.
bool read_position_options(CommandContext& context, PositionOptions& options) {
  const resp::Arguments arguments = context.arguments;
  for (size_t i = 3; i < arguments.size(); i += 2) {
    const bool has_value = i + 1 < arguments.size();
    if (has_value && is_word(arguments[i], "RANK")) {
      if (!read_integer_between(context, arguments[i + 1], -INT64_MAX, INT64_MAX, options.rank)) {
        return false;
      }
      if (options.rank == 0) {
        return fail_with(
            context,
            "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or "
            "use negative to start from the end of the list");
      }
    } else if (has_value && is_word(arguments[i], "COUNT")) {
      options.has_count = true;
      if (!read_integer_between(context, arguments[i + 1], 0, INT64_MAX, options.count,
                                "ERR COUNT can't be negative")) {
        return false;
      }
    } else if (has_value && is_word(arguments[i], "MAXLEN")) {
      if (!read_integer_between(context, arguments[i + 1], 0, INT64_MAX, options.max_length,
                                "ERR MAXLEN can't be negative")) {
        return false;
      }
    } else {
      return fail_with(context, kSyntaxError);
    }
  }
  return true;
}

}  // namespace

// LLEN key
void llen_command(CommandContext& context) { reply_size(context, ValueType::kList); }

// LINDEX key index
void lindex_command(CommandContext& context) {
  const Entry* entry = nullptr;
  if (!find_collection(context, ValueType::kList, Lookup::kRead, entry)) return;
  if (entry == nullptr) return context.reply.null();  // whatever the index is
  int64_t index = 0;
  if (!read_integer(context, context.arguments[2], index)) return;
  const Elements elements = elements_of(context, entry, ValueType::kList);
  const ListRange found = range_between(elements.size(), index, index);
  if (found.count == 0) return context.reply.null();
  context.reply.bulk(elements.at_rank(found.first).row().name);
}

// LRANGE key start stop
void lrange_command(CommandContext& context) {
  int64_t start = 0;
  int64_t stop = 0;
  if (!read_integer(context, context.arguments[2], start)) return;
  if (!read_integer(context, context.arguments[3], stop)) return;
  const Entry* entry = nullptr;
  if (!find_collection(context, ValueType::kList, Lookup::kRead, entry)) return;
  const Elements elements = elements_of(context, entry, ValueType::kList);
  const ListRange range = range_between(elements.size(), start, stop);
  context.reply.array(range.count);
  visit_range(elements, range, ListEnd::kLeft, [&context](uint64_t, std::string_view element) {
    context.reply.bulk(element);
    return true;
  });
}

// LPOS key element [RANK rank] [COUNT num-matches] [MAXLEN len]
void lpos_command(CommandContext& context) {
  PositionOptions options;
  if (!read_position_options(context, options)) return;
  const Entry* entry = nullptr;
  if (!find_collection(context, ValueType::kList, Lookup::kRead, entry)) return;
  const Elements elements = elements_of(context, entry, ValueType::kList);
  const ListEnd from = options.rank > 0 ? ListEnd::kLeft : ListEnd::kRight;
  ListRange range{0, elements.size()};
  const auto max_length = static_cast<uint64_t>(options.max_length);
  if (max_length != 0 && max_length < range.count) {
    if (from == ListEnd::kRight) range.first = range.count - max_length;
    range.count = max_length;
  }

  const size_t mark = options.has_count ? context.reply.begin_array() : 0;
  int64_t left_out = std::abs(options.rank) - 1;
  int64_t found = 0;
  visit_range(elements, range, from, [&](uint64_t rank, std::string_view element) {
    if (element != context.arguments[2] || left_out-- > 0) return true;
    context.reply.integer(static_cast<int64_t>(rank));
    return ++found != options.count;
  });
  if (options.has_count) {
    context.reply.end_array(mark, static_cast<size_t>(found));
  } else if (found == 0) {
    context.reply.null();
  }
}

}  // namespace kvorum::server
