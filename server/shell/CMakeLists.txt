kvorum_library(
  kvorum_shell
  kvorum_commands
  kvorum_import
  OpenSSL::SSL
  PkgConfig::libmicrohttpd
  PkgConfig::libuv
  spdlog::spdlog
  tomlplusplus::tomlplusplus
  Threads::Threads)

kvorum_program(kvorum-server main.cc kvorum_shell)
