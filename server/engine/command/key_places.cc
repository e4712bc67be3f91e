#include "server/engine/command/key_places.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/command/command_traits.h"

namespace kvorum::server {

namespace {

// MIGRATE host port key|"" database timeout [options] [KEYS key [key ...]]
std::pair<size_t, size_t> keys_of_migrate(resp::Arguments arguments) {
  for (size_t i = 6; i < arguments.size(); ++i) {
    if (base::equal_ignoring_case(arguments[i], "KEYS")) {
      if (!arguments[3].empty()) return {0, 0};  // the command is refused
      if (i + 1 < arguments.size()) return {i + 1, arguments.size()};
    }
    if (base::equal_ignoring_case(arguments[i], "AUTH")) {
      i += 1;
    } else if (base::equal_ignoring_case(arguments[i], "AUTH2")) {
      i += 2;
    }
  }
  return {3, 4};
}

}  // namespace

void for_each_sort_option(resp::Arguments arguments,
                          absl::FunctionRef<void(std::string_view, size_t)> visit) {
  for (size_t i = 2; i + 1 < arguments.size(); ++i) {
    if (base::equal_ignoring_case(arguments[i], "LIMIT")) {
      i += 2;
      continue;
    }
    for (const std::string_view option : {"BY", "GET", "STORE"}) {
      if (!base::equal_ignoring_case(arguments[i], option)) continue;
      visit(option, ++i);
      break;
    }
  }
}

bool for_each_key_place(std::string_view name, const KeyRange& range, const KeySpec& spec,
                        resp::Arguments arguments, absl::FunctionRef<bool(size_t)> visit) {
  if (spec.first == 0) {
    if (spec.flags.front() != "OW") return true;  // the patterns of SORT
    size_t destination = 0;
    for_each_sort_option(arguments, [&](std::string_view option, size_t at) {
      if (option == "STORE") destination = at;
    });
    return destination == 0 || visit(destination);
  }
  const auto count = static_cast<ptrdiff_t>(arguments.size());
  auto first = static_cast<size_t>(spec.first);
  auto end = static_cast<size_t>((spec.last < 0 ? count + spec.last : spec.first + spec.last) + 1);
  const auto step = static_cast<size_t>(std::max(spec.step, 1));
  const bool follows_keyword = !spec.keyword.empty() && range.streams_from == 0;
  if (range.streams_from != 0) {
    const StreamArguments streams = find_stream_arguments(arguments);
    first = streams.first_key;
    end = first + streams.keys;
  } else if (follows_keyword) {  // the handler takes the last one, so all are looked at
    ++first;
    end = arguments.size();
  } else if (spec.counted) {
    ++first;
    end = first + static_cast<size_t>(count_keys(range, arguments)) * step;
  } else if (name == "migrate") {
    std::tie(first, end) = keys_of_migrate(arguments);
  }
  base::LongLoop loop;
  for (size_t i = first; i < std::min(end, arguments.size()); i += step) {
    loop.step_over(arguments[i].size());
    if (follows_keyword && !base::equal_ignoring_case(arguments[i - 1], spec.keyword)) continue;
    if (!visit(i)) return false;
  }
  return true;
}

}  // namespace kvorum::server
