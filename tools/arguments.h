// The command line of kvorum-wal. Pure functions, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/restore/point.h"
#include "tools/change_filter.h"
#include "tools/client/server_options.h"

namespace kvorum::tools {

struct Arguments {
  bool help = false;
  bool version = false;
  std::string command;
  std::vector<std::string> paths;
  bool json = false;
  std::string history;  // of an archive
  // filters
  storage::Point since, until;
  KeyFilter keys;
  std::vector<std::string> kinds;
  // restore
  std::string from, to;
  std::vector<std::string> snapshots;
  bool rejoin = false;
  // export, with `snapshots` and `until`
  bool valkey = false;
  // import
  bool dry_run = false;
  bool skip_unsupported = false;
  bool keep_expired = false;
  // recover, with `snapshots`, `dry_run` and `keep_expired`
  client::ServerOptions server;  // without its address, which is the second path
  bool replace = false;
  uint32_t timeout_s = 30;

  [[nodiscard]] ChangeFilter filter() const { return {{since, until}, keys, kinds}; }
};

// kInvalidArgument says what is wrong.
[[nodiscard]] absl::StatusOr<Arguments> parse_arguments(const std::vector<std::string>& words);

}  // namespace kvorum::tools
