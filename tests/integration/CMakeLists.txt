# The tests have to build quickly, not to run fast.
add_compile_options(-O1)

# These start the real programs and talk to them like a client.
#
# The server once more, as a later build of it: one that knows a newer version, too.
if(TARGET kvorum-server)
  add_executable(kvorum_server_later $<TARGET_OBJECTS:kvorum-server>
                                     ${CMAKE_SOURCE_DIR}/storage/disk/cluster_version.cc)
  target_compile_definitions(kvorum_server_later PRIVATE KVORUM_LATER_VERSIONS=1)
  target_link_libraries(kvorum_server_later PRIVATE kvorum_shell)
  set_target_properties(kvorum_server_later PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endif()

# The code that starts them is a library, so that the chaos program shares it.
file(GLOB harness_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
list(FILTER harness_sources EXCLUDE REGEX "_test\\.cc$")
add_library(kvorum_integration STATIC ${harness_sources})
kvorum_build_together(kvorum_integration ${harness_sources})
target_include_directories(kvorum_integration PUBLIC ${CMAKE_SOURCE_DIR})
target_compile_definitions(
  kvorum_integration PUBLIC KVORUM_SERVER="${CMAKE_BINARY_DIR}/kvorum-server"
                            KVORUM_SERVER_LATER="${CMAKE_BINARY_DIR}/kvorum_server_later"
                            KVORUM_WAL="${CMAKE_BINARY_DIR}/kvorum-wal")
target_link_libraries(kvorum_integration PUBLIC kvorum_test_support PkgConfig::hiredis
                                                Threads::Threads)
foreach(program IN ITEMS kvorum-server kvorum_server_later kvorum-wal)
  if(TARGET ${program})
    add_dependencies(kvorum_integration ${program})
  endif()
endforeach()

# Preloaded into servers; each file says what for.
foreach(name IN ITEMS host_names odd_file_system quota syslog)
  add_library(kvorum_${name} MODULE preload/${name}.cc)
  target_include_directories(kvorum_${name} PRIVATE ${CMAKE_SOURCE_DIR}) # for the linter
  target_link_libraries(kvorum_${name} PRIVATE ${CMAKE_DL_LIBS})
endforeach()

file(GLOB integration_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cc)
# scripts/run builds the preset "release", which would take minutes during another build.
if(NOT CMAKE_BINARY_DIR STREQUAL "${CMAKE_SOURCE_DIR}/build/release")
  list(FILTER integration_tests EXCLUDE REGEX "/run_script_test\\.cc$")
endif()
add_executable(integration_test ${integration_tests})
target_compile_options(integration_test PRIVATE -O0)
kvorum_build_together(integration_test ${integration_tests})
string(COMPARE NOTEQUAL "${KVORUM_SANITIZE}" "" sanitized)
target_compile_definitions(integration_test
                           PRIVATE KVORUM_RUN_SCRIPT="${CMAKE_SOURCE_DIR}/scripts/run"
                                   KVORUM_SANITIZED=${sanitized}
                                   KVORUM_HOST_NAMES_LIBRARY="$<TARGET_FILE:kvorum_host_names>"
                                   KVORUM_ODD_FILE_SYSTEM_LIBRARY="$<TARGET_FILE:kvorum_odd_file_system>"
                                   KVORUM_QUOTA_LIBRARY="$<TARGET_FILE:kvorum_quota>")
add_dependencies(integration_test kvorum_host_names kvorum_odd_file_system kvorum_quota)
target_link_libraries(integration_test PRIVATE kvorum_integration GTest::gmock GTest::gtest_main
                                               PkgConfig::nettle)
gtest_discover_tests(
  integration_test
  TEST_PREFIX "integration_test."
  DISCOVERY_MODE PRE_TEST
  DISCOVERY_TIMEOUT 60
  PROPERTIES LABELS integration TIMEOUT 300)

foreach(test IN ITEMS configure_test precompiled_headers_test)
  add_test(NAME ${test} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${test}.py
                                ${CMAKE_SOURCE_DIR})
  set_tests_properties(${test} PROPERTIES LABELS integration TIMEOUT 300)
endforeach()

foreach(class IN ITEMS Tls Rights ClusterInUse Join Garbage Misconfiguration)
  add_test(NAME regions.${class} COMMAND ${Python3_EXECUTABLE} -B
                                         ${CMAKE_CURRENT_SOURCE_DIR}/regions_test.py ${class})
  set(programs KVORUM_SERVER=$<TARGET_FILE:kvorum-server>
               KVORUM_LINK_PROXY=$<TARGET_FILE:kvorum_link_proxy>)
  set_tests_properties(regions.${class} PROPERTIES LABELS integration TIMEOUT 300 ENVIRONMENT
                                                   "${programs}")
endforeach()

set(programs KVORUM_SERVER=$<TARGET_FILE:kvorum-server> KVORUM_WAL=$<TARGET_FILE:kvorum-wal>
             KVORUM_COMPARE=$<TARGET_FILE:kvorum-compare> KVORUM_CTL=$<TARGET_FILE:kvorum-ctl>
             KVORUM_SANITIZED=${sanitized}
             KVORUM_QUOTA_LIBRARY=$<TARGET_FILE:kvorum_quota>
             KVORUM_SYSLOG_LIBRARY=$<TARGET_FILE:kvorum_syslog>
             KVORUM_CLOCK_LIBRARY=$<TARGET_FILE:kvorum_shifted_clock>)
set(source_tests source.Sentinels source.Orders source.Switch source.Overwrites source.Burden
                 source.Settings source.Waiters)
# A sanitizer's runtime has to be loaded first, and the clock of the node is preloaded.
if(NOT KVORUM_SANITIZE)
  list(APPEND source_tests source.WrongClock)
endif()
list(TRANSFORM source_tests REPLACE "^source" "source_test" OUTPUT_VARIABLE source_classes)
set(operating_tests operating.Withdrawal operating.LogFlood operating.ErrorCodes operating.Rules
                    operating.Alpn operating.HugePages operating.Signals operating.SlowSyncs
                    operating.Packets operating.AtAnyNode directives.Honoured)
set(memory_forms_tests Keys Strings Lists Sets Hashes SortedSets Streams JsonAndBloom Node)
list(TRANSFORM memory_forms_tests PREPEND "memory_forms.")
foreach(test IN ITEMS ${operating_tests} shards.FullReceiver
                      ${memory_forms_tests} memory_forms.Coverage
                      compare.Findings compare.UnderLoad compare.Mistakes changes.LargeValues
                      changes.LateConsumer link_timeouts.Outage
                      sentinel_move.Answers sentinel_move.WayBack sentinel_move.Libraries
                      equal_copy.In equal_copy.Out equal_copy.Merged
                      copy_cases.FromSource copy_cases.ToReplica copy_cases.ForServer
                      migration.Following migration.Obstacles migration.Switch migration.Moves
                      moving_out.Replicas moving_out.Files moving_out.Migrate changes.Changes
                      changes.Example power_loss.DestroyedSector lost_records.Standalone
                      lost_records.Members lost_records.WholeCluster
                      live_reading.Filling live_reading.Reusing live_reading.Members
                      live_reading.Unfinished live_reading.Damaged
                      shards.FullSender shards.MovingSlots shards.Reshaping shards.Operating
                      shards.Control shard_move_in.MovingIn shard_move_in.Switching
                      shard_replace.Replacing
                      archive.Directory archive.Remote archive_s3.S3 archive_start.Optional
                      archive_store.Outages archive_store.Uploads archive_store.Week
                      recover.Finding recover.Recovering recover.Clusters
                      databases.Many declared.CopyWithDefaultOptions shards.Copies
                      option_dir.Secrets ctl.Members ctl.Ready memory_limit.UnderLoad
                      declared.Lists declared.Tool declared.Copy declared.EarlierCluster
                      memory_limit.CatchUp memory_limit.Changes memory_limit.SmallNode
                      memory_limit.Drift memory_limit.WholeKeys memory_limit.Bursts
                      memory_limit.Copies memory_limit.GrowingValues
                      module_types.Survival module_types.FromValkey module_types.ScriptNumbers
                      module_types.Modules
                      dump.Standalone dump.Members dump.LargeCollections dump.LongElements
                      dump.LargeGroups
                      archive_start.Standalone archive_start.Members archive_start.Histories
                      edited_files.Users edited_files.Options live_changes.UnderLoad
                      live_changes.ByRestarts live_changes.BadCertificate
                      live_changes.ReadOnlyFiles
                      live_changes.SharedCertificate ${source_tests})
  string(REPLACE "." "_test.py;" file_and_class ${test})
  add_test(NAME ${test} COMMAND ${Python3_EXECUTABLE} -B
                                ${CMAKE_CURRENT_SOURCE_DIR}/${file_and_class})
  set_tests_properties(${test} PROPERTIES LABELS integration TIMEOUT 600 ENVIRONMENT "${programs}")
endforeach()
set_tests_properties(migration.Moves PROPERTIES TIMEOUT 1800)
set_tests_properties(link_timeouts.Outage memory_limit.Drift memory_limit.GrowingValues
                     shards.FullReceiver PROPERTIES SKIP_RETURN_CODE 77)
set_tests_properties(${memory_forms_tests} PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 3600)
set_tests_properties(archive_s3.S3 PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 900)

add_test(NAME equal_copy.more_seeds COMMAND ${Python3_EXECUTABLE} -B
                                            ${CMAKE_CURRENT_SOURCE_DIR}/equal_copy_test.py)
set_tests_properties(
  equal_copy.more_seeds PROPERTIES LABELS integration TIMEOUT 1800 ENVIRONMENT
                                   "${programs};KVORUM_TEST_SEED=2;KVORUM_COPY_ROUNDS=5")

# The same with each server in the folders of KVORUM_PEERS.
string(REPLACE ":" ";" folders "$ENV{KVORUM_PEERS}")
foreach(folder IN LISTS folders)
  file(GLOB peer ${folder}/valkey-server)
  if(NOT peer)
    file(GLOB peer ${folder}/redis-server)
  endif()
  if(peer)
    set(has_peer ON)
    add_test(NAME migration.with${peer}
             COMMAND ${Python3_EXECUTABLE} -B -m unittest --buffer migration_test moving_out_test
                     shard_move_in_test.MovingIn shards_test.MovingSlots ${source_classes}
             WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    add_test(NAME equal_copy.with${peer}
             COMMAND ${Python3_EXECUTABLE} -B -m unittest --buffer equal_copy_test copy_cases_test
             WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    set_tests_properties(equal_copy.with${peer} PROPERTIES LABELS integration TIMEOUT 900 ENVIRONMENT
                                                           "${programs};KVORUM_PEER=${peer}")
    add_test(NAME compare.with${peer}
             COMMAND ${Python3_EXECUTABLE} -B -m unittest --buffer compare_test
                     changes_test.LateConsumer
             WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    set_tests_properties(compare.with${peer} PROPERTIES LABELS integration TIMEOUT 900
                                                        ENVIRONMENT "${programs};KVORUM_PEER=${peer}")
    set_tests_properties(migration.with${peer} PROPERTIES LABELS integration TIMEOUT 2400
                                                          ENVIRONMENT "${programs};KVORUM_PEER=${peer}")
  endif()
endforeach()
if(NOT has_peer)
  foreach(test IN ITEMS migration.with_peers equal_copy.with_peers compare.with_peers)
    add_test(NAME ${test} COMMAND sh -c "echo no Redis or Valkey in KVORUM_PEERS && exit 77")
    set_tests_properties(${test} PROPERTIES LABELS integration TIMEOUT 60 SKIP_RETURN_CODE 77)
  endforeach()
endif()
