#include "tools/connection_string.h"

#include "storage/archive/location.h"

namespace kvorum::tools {

bool may_have_secret(std::string_view word) {
  const auto location = storage::parse_archive_location(word);
  if (location.ok() && !location->remote) return false;
  // Colons alone are no sign: a file may have a time in its name.
  return word.find_first_of("=@", word.find_first_of(":,")) != std::string_view::npos;
}

std::string without_secret(std::string_view word) {
  return may_have_secret(word) ? storage::hide_after_name(word) : std::string(word);
}

}  // namespace kvorum::tools
