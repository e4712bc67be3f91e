kvorum_library(
  kvorum_shell
  kvorum_commands
  PkgConfig::libuv
  spdlog::spdlog
  tomlplusplus::tomlplusplus
  Threads::Threads)

kvorum_program(kvorum-server main.cc kvorum_shell)
