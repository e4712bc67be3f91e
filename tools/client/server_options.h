// How a tool reaches a server and logs in. Any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"

namespace kvorum::client {

struct ServerOptions {
  std::string role;  // such as "source", as in the names of its flags; empty if there is one kind
  std::string address;  // as it was given
  std::string host, port;
  std::string user, password, password_file;
  bool tls = false;
  std::string ca_file, certificate_file, key_file, tls_name;

  // "--source-tls" for "tls".
  [[nodiscard]] std::string flag(std::string_view name) const;
  // The name of the environment variable, such as "KVORUM_SOURCE_PASSWORD".
  [[nodiscard]] std::string password_variable() const;
  // AUTH, or without credentials PING, whose reply tells whether some are needed.
  [[nodiscard]] std::vector<std::string> login_command() const;
};

// Sets `host` and `port`.
[[nodiscard]] absl::Status split_address(ServerOptions& server);
// Splits the address, fills in what follows from other flags, and reads the password.
[[nodiscard]] absl::Status complete_server(ServerOptions& server);

}  // namespace kvorum::client
