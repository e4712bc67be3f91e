// Reads values out of a server's replies. Pure, any thread.
#pragma once

#include <cstddef>
#include <string_view>

#include "resp/reply_reader.h"

namespace kvorum::client {

// Null if the map lacks it.
[[nodiscard]] inline const resp::Reply& field(const resp::Reply& map, std::string_view name) {
  static const resp::Reply kNull;
  for (size_t i = 0; i + 1 < map.elements.size(); i += 2) {
    if (map.elements[i].text == name) return map.elements[i + 1];
  }
  return kNull;
}

}  // namespace kvorum::client
