// Keeps the credentials of a misplaced connection string out of messages. Pure, any thread.
#pragma once

#include <string>
#include <string_view>

namespace kvorum::tools {

// True for a remote of rclone with options, and for a URL with a user or a query.
[[nodiscard]] bool may_have_secret(std::string_view word);
// Such a word up to its first colon or comma, and "...". Any other word is returned unchanged.
[[nodiscard]] std::string without_secret(std::string_view word);

}  // namespace kvorum::tools
