#include "server/commands/pop_arguments.h"

#include "server/engine/arguments.h"

namespace kvorum::server {

bool read_pop_arguments(CommandContext& context, size_t first,
                        const std::array<std::string_view, 2>& ends, PopArguments& result) {
  int64_t keys = 0;
  if (!read_integer_between(context, context.arguments[first], 1, INT64_MAX, keys,
                            "ERR numkeys should be greater than 0")) {
    return false;
  }
  const resp::Arguments rest = context.arguments.subspan(first + 1);
  const auto key_count = static_cast<size_t>(keys);
  const bool complete = key_count < rest.size();
  result.end = complete && is_word(rest[key_count], ends[1]) ? 1 : 0;
  if (!complete || !is_word(rest[key_count], ends[result.end])) {
    return fail_with(context, kSyntaxError);
  }
  result.keys = rest.first(key_count);
  const resp::Arguments options = rest.subspan(key_count + 1);
  if (options.empty()) return true;
  int64_t count = 0;
  const bool has_count = options.size() > 1 && is_word(options[0], "COUNT");
  if (has_count && !read_integer_between(context, options[1], 1, INT64_MAX, count,
                                         "ERR count should be greater than 0")) {
    return false;
  }
  result.count = static_cast<uint64_t>(count);
  if (has_count && options.size() == 2) return true;
  return fail_with(context, kSyntaxError);
}

bool read_pop_count(CommandContext& context, uint64_t& count) {
  int64_t value = 0;
  if (!read_integer_between(context, context.arguments[2], 0, INT64_MAX, value,
                            "ERR value is out of range, must be positive")) {
    return false;
  }
  count = static_cast<uint64_t>(value);
  return true;
}

}  // namespace kvorum::server
