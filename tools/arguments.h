// The command line of kvorum-wal. Pure functions, any thread.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/restore/point.h"

namespace kvorum::tools {

struct Arguments {
  bool help = false;
  bool version = false;
  std::string command;
  std::vector<std::string> paths;
  bool json = false;
  std::string history;  // of an archive
  // restore
  std::string from, to;
  std::vector<std::string> snapshots;
  storage::Point until;
  bool rejoin = false;
  // export, with `snapshots` and `until`
  bool valkey = false;
  // import
  bool dry_run = false;
  bool skip_unsupported = false;
  bool keep_expired = false;
};

// kInvalidArgument says what is wrong.
[[nodiscard]] absl::StatusOr<Arguments> parse_arguments(const std::vector<std::string>& words);

}  // namespace kvorum::tools
