// The keys in the arguments of a command.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "base/long_work.h"
#include "server/engine/command/command.h"
#include "server/engine/command/command_traits.h"

namespace kvorum::server {

// Calls `visit` with each key, except for those that follow an option such as STORE.
template <class Arguments, class Visit>
void for_each_key(const Command& command, const Arguments& arguments, const Visit& visit) {
  base::LongLoop loop;
  const auto visit_at = [&](auto at) {
    loop.step();
    visit(std::string_view(arguments[static_cast<size_t>(at)]));
  };
  const KeyRange& keys = command.keys;
  const auto count = static_cast<int>(arguments.size());
  const int last = std::min(keys.last < 0 ? count + keys.last : keys.last, count - 1);
  for (int i = keys.first; i != 0 && i <= last; i += keys.step) visit_at(i);
  for (int i = count_keys(keys, arguments) - 1; i >= 0; --i) {
    visit_at(keys.counted_by + 1 + i * keys.counted_step);
  }
  if (keys.streams_from == 0) return;
  const StreamArguments streams = find_stream_arguments(arguments);
  for (size_t i = 0; i < streams.keys; ++i) visit_at(streams.first_key + i);
}

}  // namespace kvorum::server
