# Headers that many targets read are parsed once. For a small library they take longer than its own
# code. Included last, when all targets exist.

# kvorum_precompile(<name> <level> HEADERS <header>... FOR <target>...)
#
# GCC stores its optimisation settings with the headers, so the targets must all have that level.
function(kvorum_precompile name level)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "HEADERS;FOR")
  file(CONFIGURE OUTPUT empty.cc CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/empty.cc)
  target_compile_options(${name} PRIVATE ${level})
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR})
  list(TRANSFORM arg_HEADERS REPLACE "^(.+)$" "<\\1>")
  target_precompile_headers(${name} PRIVATE ${arg_HEADERS})
  set_target_properties(${name} PROPERTIES EXPORT_COMPILE_COMMANDS OFF)
  foreach(target IN LISTS arg_FOR)
    get_target_property(levels ${target} COMPILE_OPTIONS)
    list(FILTER levels INCLUDE REGEX "^-O")
    if(NOT "-O3;${levels}" MATCHES "${level};?$")
      message(FATAL_ERROR "${target} is not compiled with ${level}, as ${name} is")
    endif()
    target_precompile_headers(${target} REUSE_FROM ${name})
  endforeach()
  # Each of GCC's garbage collections walks all headers, so the first waits for 700 MiB.
  set_target_properties(${name} ${arg_FOR} PROPERTIES COMPILE_FLAGS --param=ggc-min-heapsize=716800)
endfunction()

set(CMAKE_PCH_PROLOGUE "") # the default would hide the warnings of our own headers

set(library_headers
    algorithm charconv deque functional map memory optional set span sstream string vector
    absl/container/btree_map.h absl/container/flat_hash_map.h absl/container/flat_hash_set.h
    absl/functional/function_ref.h absl/status/statusor.h)
set(node_headers ${library_headers} server/engine/node.h server/engine/persistence/persistence.h)

kvorum_precompile(
  storage_headers -O3
  HEADERS ${library_headers}
  FOR kvorum_archive kvorum_changes kvorum_disk kvorum_json kvorum_keyspace kvorum_log kvorum_lua
      kvorum_rdb kvorum_region_data kvorum_replication kvorum_resp kvorum_restore kvorum_shard_data
      kvorum_snapshot kvorum_types kvorum_values)
kvorum_precompile(
  server_headers -O3
  HEADERS ${node_headers}
  FOR kvorum_archiver kvorum_cluster kvorum_commands kvorum_engine kvorum_import kvorum_links
      kvorum_migration kvorum_regions kvorum_shards kvorum_shell kvorum-server)
kvorum_precompile(
  tool_headers -Og
  HEADERS ${library_headers}
  FOR kvorum_comparison kvorum_control kvorum_tool_client kvorum_wal_parts kvorum-compare kvorum-ctl
      kvorum-wal)
if(NOT TARGET node_test)
  return()
endif()

kvorum_precompile(
  simulator_headers -O1
  HEADERS ${node_headers}
  FOR kvorum_region_simulation kvorum_shard_simulation kvorum_simulation kvorum_simulator)
kvorum_precompile(
  test_headers -O0
  HEADERS ${library_headers} gmock/gmock.h
  FOR archive_test base_test chaos_test integration_test json_test load_test lua_test regions_test
      replication_test resp_test shards_test shell_test storage_test tools_test upgrade_test)
kvorum_precompile(
  node_test_headers -O0
  HEADERS ${node_headers} gmock/gmock.h
  FOR engine_test node_test region_simulation_test region_storage_test region_transport_test
      shard_simulation_test simulation_test)
foreach(name IN ITEMS test_headers node_test_headers)
  target_link_libraries(${name} PRIVATE GTest::gmock) # for its definitions
endforeach()
