// The arguments that the pop commands of lists, sets and sorted sets share. Belongs to the loop.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "server/engine/command/command.h"

namespace kvorum::server {

struct PopArguments {
  resp::Arguments keys = {};
  size_t end = 0;  // index of the word that was given
  uint64_t count = 1;
};

// numkeys key [key ...] end [COUNT count], from the argument `first` on: LMPOP has it at 1, BLMPOP
// at 2. `ends`: the words for the two ends, "LEFT" and "RIGHT". False if it has replied with an
// error.
[[nodiscard]] bool read_pop_arguments(CommandContext& context, size_t first,
                                      const std::array<std::string_view, 2>& ends,
                                      PopArguments& result);

// The count of LPOP, SPOP, ZPOPMIN and the like, which follows the key. False if it has replied
// with an error.
[[nodiscard]] bool read_pop_count(CommandContext& context, uint64_t& count);

}  // namespace kvorum::server
