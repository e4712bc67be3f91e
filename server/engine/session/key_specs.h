// Where a command's keys stand, as Redis describes that. Pure.
#pragma once

#include <string_view>
#include <vector>

#include "server/engine/session/command.h"

namespace kvorum::server {

// One place where keys stand, in COMMAND INFO's terms: from argument `first` to the one `last`
// places after it (negative: counted from the end). If they are `counted`, the argument `first`
// says how many come behind it. `first` 0: options say where they are.
struct KeySpec {
  std::vector<std::string_view> flags;
  int first = 0, last = 0, step = 0;
  bool counted = false;
  std::string_view keyword = {};  // the key follows this word, which is at `first` or later
  int limit = 0;                  // 2: only the first half of the range are keys
};
std::vector<KeySpec> key_specs(const KeyRange& keys);

}  // namespace kvorum::server
