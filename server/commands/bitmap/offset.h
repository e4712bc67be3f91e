// Where a bit is, as commands name it. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string_view>

#include "server/engine/command/command.h"

namespace kvorum::server {

// An offset in bits, below the longest string's end. Where `field_bits` is not 0, "#2" means twice
// as many bits. False: the error has been answered.
[[nodiscard]] bool read_bit_offset(CommandContext& context, std::string_view text, int field_bits,
                                   uint64_t& offset);

}  // namespace kvorum::server
