# Headers that many targets read are parsed once. For a small library they take longer than its own
# code. Included last, when all targets exist.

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
      kvorum_search kvorum_snapshot kvorum_types kvorum_values)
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
if(NOT TARGET node_test) # a build without tests
  return()
endif()

kvorum_precompile(
  simulator_headers -O1
  HEADERS ${node_headers}
  FOR kvorum_application_simulation kvorum_region_simulation kvorum_shard_simulation
      kvorum_simulation kvorum_simulator)
kvorum_precompile(
  test_headers -O0
  DEFINE _FILE_OFFSET_BITS=64 # which hiredis gives some of them
  HEADERS ${library_headers} gmock/gmock.h
  FOR archive_test base_test chaos_test integration_test json_test load_test lua_test regions_test
      replication_test resp_test shards_test shell_test storage_test tools_test upgrade_test)
kvorum_precompile(
  node_test_headers -O0
  HEADERS ${node_headers} gmock/gmock.h
  FOR application_simulation_test engine_test node_test region_simulation_test region_storage_test
      region_transport_test shard_simulation_test simulation_test)
foreach(name IN ITEMS test_headers node_test_headers)
  target_link_libraries(${name} PRIVATE GTest::gmock) # for its definitions
endforeach()
