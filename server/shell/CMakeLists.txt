kvorum_library(
  kvorum_shell
  kvorum_commands
  kvorum_import
  nlohmann_json::nlohmann_json
  OpenSSL::SSL
  PkgConfig::libmicrohttpd
  PkgConfig::libuv
  spdlog::spdlog
  tomlplusplus::tomlplusplus
  Threads::Threads)

# The status page is part of the program.
set(http ${CMAKE_CURRENT_SOURCE_DIR}/http)
file(GLOB page CONFIGURE_DEPENDS ${http}/page/*)
add_custom_command(
  OUTPUT page_files.cc
  COMMAND ${CMAKE_COMMAND} -DPAGE=${http}/page -DOUTPUT=page_files.cc -P ${http}/embed_page.cmake
  DEPENDS ${page} ${http}/embed_page.cmake
  VERBATIM)
# A library of its own: a target with a generated source compiles only after all that it links.
kvorum_library_of(kvorum_page ${CMAKE_CURRENT_BINARY_DIR}/page_files.cc)
target_link_libraries(kvorum_shell PRIVATE kvorum_page)

kvorum_program(kvorum-server main.cc kvorum_shell)
