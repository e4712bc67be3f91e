#include "tools/connection_string.h"

#include "base/text.h"
#include "storage/archive/location.h"

namespace kvorum::tools {

bool may_have_secret(std::string_view word) {
  const auto location = storage::parse_archive_location(word);
  if (location.ok() && !location->remote) return false;
  // Colons alone are no sign: a file may have a time in its name.
  return word.find_first_of("=@", word.find_first_of(":,")) != std::string_view::npos;
}

std::string without_secret(std::string_view word) {
  if (!may_have_secret(word)) return std::string(word);
  return base::concat(word.substr(0, word.find_first_of(":,=@", 1) + 1), "...");
}

}  // namespace kvorum::tools
