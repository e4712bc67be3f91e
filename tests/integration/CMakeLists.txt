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

# The tests lie in folders by subject. The code that starts the programs is here, and is a library,
# so that the chaos program shares it.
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

file(GLOB_RECURSE integration_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cc)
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

set(programs KVORUM_SERVER=$<TARGET_FILE:kvorum-server> KVORUM_WAL=$<TARGET_FILE:kvorum-wal>
             KVORUM_COMPARE=$<TARGET_FILE:kvorum-compare> KVORUM_CTL=$<TARGET_FILE:kvorum-ctl>
             KVORUM_LINK_PROXY=$<TARGET_FILE:kvorum_link_proxy>
             KVORUM_SANITIZED=${sanitized}
             KVORUM_HOST_NAMES_LIBRARY=$<TARGET_FILE:kvorum_host_names>
             KVORUM_QUOTA_LIBRARY=$<TARGET_FILE:kvorum_quota>
             KVORUM_SYSLOG_LIBRARY=$<TARGET_FILE:kvorum_syslog>
             KVORUM_CLOCK_LIBRARY=$<TARGET_FILE:kvorum_shifted_clock>)
kvorum_python_tests(ENVIRONMENT ${programs})

# run_again(<name> <seconds> "<variable>=<value>;..." <module or class of this folder>...)
function(run_again name seconds variables)
  list(TRANSFORM ARGN PREPEND integration. OUTPUT_VARIABLE tests)
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -B -m unittest --buffer ${tests})
  set_tests_properties(
    ${name} PROPERTIES LABELS integration TIMEOUT ${seconds}
                       ENVIRONMENT "${programs};PYTHONPATH=${CMAKE_SOURCE_DIR}/tests;${variables}")
endfunction()

run_again(equal_copy.more_seeds 1800 "KVORUM_TEST_SEED=2;KVORUM_COPY_ROUNDS=5"
          migration.equal_copy_test)

# With each server in the folders of KVORUM_PEERS.
string(REPLACE ":" ";" folders "$ENV{KVORUM_PEERS}")
foreach(folder IN LISTS folders)
  file(GLOB peer ${folder}/valkey-server)
  if(NOT peer)
    file(GLOB peer ${folder}/redis-server)
  endif()
  if(peer)
    set(has_peer ON)
    run_again(migration.with${peer} 2400 KVORUM_PEER=${peer} migration.migration_test
              migration.moving_out_test migration.source_test shards.shard_move_in_test.MovingIn
              shards.shards_test.MovingSlots)
    run_again(equal_copy.with${peer} 900 KVORUM_PEER=${peer} migration.equal_copy_test
              migration.copy_cases_test)
    run_again(compare.with${peer} 900 KVORUM_PEER=${peer} migration.compare_test
              migration.changes_test.LateConsumer)
    if(DEFINED ENV{KVORUM_SEARCH_MODULE} AND peer MATCHES "redis-server$")
      run_again(migration.with_search_module${peer} 300
                "KVORUM_PEER=${peer};KVORUM_SEARCH_MODULE=$ENV{KVORUM_SEARCH_MODULE}"
                migration.with_search_module)
    endif()
  endif()
endforeach()
if(NOT has_peer)
  foreach(test IN ITEMS migration.with_peers equal_copy.with_peers compare.with_peers)
    add_test(NAME ${test} COMMAND sh -c "echo no Redis or Valkey in KVORUM_PEERS && exit 77")
    set_tests_properties(${test} PROPERTIES LABELS integration TIMEOUT 60 SKIP_RETURN_CODE 77)
  endforeach()
endif()
