// The command line and the environment of kvorum-compare. Any thread; reads the password files.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/client/server_options.h"

namespace kvorum::compare {

using client::ServerOptions;

struct Options {
  bool help = false;
  bool version = false;
  ServerOptions source, copy;
  std::string pattern = "*";
  std::chrono::seconds patience{10};
  std::chrono::seconds timeout{30};
};

[[nodiscard]] absl::StatusOr<Options> parse_options(const std::vector<std::string>& words);

extern const std::string_view kHelp;

}  // namespace kvorum::compare
