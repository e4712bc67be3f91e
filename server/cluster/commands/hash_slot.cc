#include "server/cluster/commands/hash_slot.h"

#include <cstdint>

#include "base/long_work.h"
#include "server/engine/session/command_traits.h"

namespace kvorum::server {
namespace {

uint16_t crc16_xmodem(std::string_view bytes) {
  constexpr uint32_t kPolynomial = 0x1021;
  uint32_t crc = 0;
  base::LongLoop loop;
  for (const char byte : bytes) {
    crc ^= uint32_t{static_cast<uint8_t>(byte)} << 8;
    for (int bit = 0; bit < 8; ++bit) crc = (crc << 1) ^ ((crc & 0x8000) ? kPolynomial : 0);
    loop.step();
  }
  return static_cast<uint16_t>(crc);
}

}  // namespace

int hash_slot(std::string_view key) {
  const size_t open = key.find('{');
  const size_t close = key.find('}', open);
  const bool tagged = close != std::string_view::npos && close > open + 1;
  return crc16_xmodem(tagged ? key.substr(open + 1, close - open - 1) : key) % kHashSlots;
}

int hash_slot(const Command& command, resp::Arguments arguments) {
  const KeyRange& keys = command.keys;
  auto first = static_cast<size_t>(keys.first);
  if (keys.streams_from != 0) {
    first = find_stream_arguments(arguments).first_key;
  } else if (first == 0 && count_keys(keys, arguments) > 0) {
    first = static_cast<size_t>(keys.counted_by) + 1;
  }
  return first == 0 || first >= arguments.size() ? 0 : hash_slot(arguments[first]);
}

}  // namespace kvorum::server
