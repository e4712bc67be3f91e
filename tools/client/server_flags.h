// The flags that fill in a ServerOptions. Inline, because CLI11 is slow to compile: each tool
// includes it in one source only. Any thread.
#pragma once

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>

#include "tools/client/server_options.h"

namespace kvorum::client {

// `server` outlives `app`.
inline void add_server_flags(CLI::App& app, ServerOptions& server) {
  app.add_option(server.flag("user"), server.user);
  app.add_option(server.flag("password-file"), server.password_file);
  app.add_flag(server.flag("tls"), server.tls);
  app.add_option(server.flag("cacert"), server.ca_file);
  CLI::Option* const certificate = app.add_option(server.flag("cert"), server.certificate_file);
  app.add_option(server.flag("key"), server.key_file)->needs(certificate);
  app.add_option(server.flag("tls-name"), server.tls_name);
}

}  // namespace kvorum::client
