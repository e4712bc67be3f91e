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
target_sources(kvorum_shell PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/page_files.cc)
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/page_files.cc
                            PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)

kvorum_program(kvorum-server main.cc kvorum_shell)
