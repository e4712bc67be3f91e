// Reads what rclone prints to standard error. That may quote credentials from its options, its
// configuration or a URL, so it is never passed on. Pure, any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kvorum::storage {

struct RcloneFailure {
  std::string reason;      // our words, the store's error code and its HTTP status; may be empty
  bool is_outage = false;  // no mistake in the configuration would explain it
};
// `secrets`: a text that has the credentials, as far as they are known.
[[nodiscard]] RcloneFailure read_rclone_failure(std::string_view errors, std::string_view secrets);

struct RcloneCounts {
  uint64_t bytes = 0, objects = 0;
  bool operator==(const RcloneCounts&) const = default;
};
// Nothing unless the line is one of --stats, with --use-json-log.
[[nodiscard]] std::optional<RcloneCounts> read_rclone_counts(std::string_view line);

}  // namespace kvorum::storage
