// Redis's key specifications: which arguments of a command are keys. Pure.
#pragma once

#include <string_view>
#include <vector>

#include "server/engine/command/command.h"

namespace kvorum::server {

// One range of keys, as in COMMAND INFO: from argument `first` to the one `last` places after it
// (negative: counted from the end). If `counted`, argument `first` is the number of keys that
// follow. `first` 0: the positions depend on the command's options.
struct KeySpec {
  std::vector<std::string_view> flags;
  int first = 0, last = 0, step = 0;
  bool counted = false;
  std::string_view keyword = {};  // the key follows this word, which is at `first` or later
  int limit = 0;                  // 2: only the first half of the range are keys
};
std::vector<KeySpec> key_specs(const KeyRange& keys);

}  // namespace kvorum::server
