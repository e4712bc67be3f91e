// The option of FLUSHALL, FLUSHDB, SCRIPT FLUSH and FUNCTION FLUSH.
#pragma once

#include <cstddef>

#include "server/engine/arguments.h"

namespace kvorum::server {

// True if the arguments from `first` on are [ASYNC | SYNC]. Both words mean the same here.
template <class Arguments>
bool has_valid_flush_mode(const Arguments& arguments, size_t first) {
  if (arguments.size() == first) return true;
  return arguments.size() == first + 1 &&
         (is_word(arguments[first], "ASYNC") || is_word(arguments[first], "SYNC"));
}

}  // namespace kvorum::server
