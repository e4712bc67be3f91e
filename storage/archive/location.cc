#include "storage/archive/location.h"

#include <algorithm>

#include "base/text.h"

namespace kvorum::storage {

absl::StatusOr<ArchiveLocation> parse_archive_location(std::string_view text) {
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' '; };
  if (text.empty() || text.starts_with('-') || std::ranges::any_of(text, is_control)) {
    return absl::InvalidArgumentError(
        "the location of an archive must not be empty, begin with '-' or have control characters");
  }
  const size_t name_end = std::min(text.find_first_of(":,/=", 1), text.size());
  const std::string_view rest = text.substr(name_end);
  const bool has_options = rest.starts_with(',') && rest.find_first_of(":=") != rest.npos;
  const bool remote =
      text.starts_with(':') || (!text.starts_with('/') && (rest.starts_with(':') || has_options));
  if (!remote) return ArchiveLocation{false, std::string(text), std::string(text)};
  if (rest.starts_with("://") || rest.find(':') == rest.npos) {
    return absl::InvalidArgumentError(
        "the location of an archive is a directory, or a remote of rclone such as NAME:PATH; it is "
        "not a URL");
  }
  // Any option may be a credential. If one lacks its quotes, the later ones seem to be the path, so
  // that is hidden too.
  const bool plain = rest.starts_with(':') && rest.find_first_of(":=@?", 1) == rest.npos;
  return ArchiveLocation{true, std::string(text),
                         plain ? std::string(text) : hide_after_name(text)};
}

ArchiveLocation root_of_remote(const ArchiveLocation& location) {
  const std::string& text = location.text;
  char quote = 0;
  for (size_t i = 1; i < text.size(); ++i) {
    const char c = text[i];
    if (quote != 0) {
      if (c == quote) quote = 0;
    } else if (c == ':') {
      return {true, text.substr(0, i + 1), location.shown};
    } else if ((c == '"' || c == '\'') && (text[i - 1] == '=' || text[i - 1] == c)) {
      quote = c;  // a value begins, or goes on after a doubled quote
    }
  }
  return location;
}

std::string hide_after_name(std::string_view text) {
  return base::concat(text.substr(0, text.find_first_of(":,/=@", 1) + 1), "...");
}

}  // namespace kvorum::storage
