#include "tools/client/server_options.h"

#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <system_error>

#include "base/text.h"

namespace kvorum::client {

std::string ServerOptions::flag(std::string_view name) const {
  return base::concat("--", role, role.empty() ? "" : "-", name);
}

std::string ServerOptions::password_variable() const {
  return base::concat("KVORUM_", base::upper(role), role.empty() ? "" : "_", "PASSWORD");
}

std::vector<std::string> ServerOptions::login_command() const {
  if (!user.empty()) return {"AUTH", user, password};
  if (!password.empty()) return {"AUTH", password};
  return {"PING"};
}

absl::Status split_address(ServerOptions& server) {
  const std::string_view what = server.role.empty() ? "address" : std::string_view(server.role);
  const size_t colon = server.address.rfind(':');
  if (server.address.find('@') != std::string::npos) {  // not repeated: it may have a password
    return absl::InvalidArgumentError(
        base::concat("the ", what, " has to be HOST:PORT, without a user or a password"));
  }
  if (colon != std::string::npos) {
    server.host = server.address.substr(0, colon);
    server.port = server.address.substr(colon + 1);
  }
  if (server.host.starts_with('[') && server.host.ends_with(']')) {
    server.host = server.host.substr(1, server.host.size() - 2);
  }
  if (server.host.empty() || server.host.find('/') != std::string::npos ||
      base::parse_integer<uint16_t>(server.port).value_or(0) == 0) {
    return absl::InvalidArgumentError(
        base::concat("the ", what, " has to be HOST:PORT, not '", server.address, "'"));
  }
  return absl::OkStatus();
}

absl::Status complete_server(ServerOptions& server) {
  if (absl::Status status = split_address(server); !status.ok()) return status;
  server.tls |= !server.ca_file.empty() || !server.certificate_file.empty();
  server.tls |= !server.tls_name.empty();
  if (server.tls_name.empty()) server.tls_name = server.host;
  if (server.key_file.empty()) server.key_file = server.certificate_file;
  if (server.password_file.empty()) {
    if (const char* value = secure_getenv(server.password_variable().c_str())) {
      server.password = value;
    }
    return absl::OkStatus();
  }
  errno = 0;
  std::ifstream file(server.password_file);
  if (!std::getline(file, server.password)) {
    return absl::InvalidArgumentError(
        base::concat("cannot read a password from ", server.password_file, ": ",
                     errno == 0 ? "it is empty" : std::generic_category().message(errno)));
  }
  if (server.password.starts_with("\xef\xbb\xbf")) server.password.erase(0, 3);  // byte order mark
  if (server.password.ends_with('\r')) server.password.pop_back();
  return absl::OkStatus();
}

}  // namespace kvorum::client
