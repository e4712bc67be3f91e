// The command line and the environment of kvorum-compare. Any thread; reads the password files.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace kvorum::compare {

struct ServerOptions {
  std::string role;     // "source" or "copy", as in the names of its options
  std::string address;  // as it was given
  std::string host, port;
  std::string user, password;
  bool tls = false;
  std::string ca_file, certificate_file, key_file, tls_name;
};

struct Options {
  bool help = false;
  bool version = false;
  ServerOptions source, copy;
  std::string pattern = "*";
  std::chrono::seconds patience{10};
  std::chrono::seconds timeout{30};
};

[[nodiscard]] absl::StatusOr<Options> parse_options(const std::vector<std::string>& words);
// The name of the environment variable, such as "KVORUM_SOURCE_PASSWORD".
[[nodiscard]] std::string password_variable(const ServerOptions& server);

extern const std::string_view kHelp;

}  // namespace kvorum::compare
