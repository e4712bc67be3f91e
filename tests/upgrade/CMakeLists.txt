# Rolling upgrades from the last release to this build: the same tests once for each earlier server,
# which KVORUM_EARLIER_SERVER names.
add_compile_options(-O0)

file(GLOB upgrade_tests CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cc)
# A sanitizer's runtime has to be loaded first, and the clock of the nodes is preloaded.
if(KVORUM_SANITIZE)
  list(FILTER upgrade_tests EXCLUDE REGEX "/clock_upgrade_test\\.cc$")
endif()
add_executable(upgrade_test ${upgrade_tests} ${CMAKE_SOURCE_DIR}/tests/chaos/wall_clock.cc)
kvorum_build_together(upgrade_test ${upgrade_tests})
target_compile_definitions(upgrade_test
                           PRIVATE KVORUM_SHIFTED_CLOCK="$<TARGET_FILE:kvorum_shifted_clock>")
add_dependencies(upgrade_test kvorum_shifted_clock kvorum_server_before)
target_link_libraries(upgrade_test PRIVATE kvorum_integration GTest::gmock GTest::gtest_main)

# upgrade_from(<name> <server> [<property of the tests> <value>]...)
function(upgrade_from name server)
  gtest_discover_tests(
    upgrade_test
    TEST_PREFIX "upgrade_test.${name}."
    DISCOVERY_MODE PRE_TEST
    DISCOVERY_TIMEOUT 60
    PROPERTIES LABELS upgrade TIMEOUT 3600 ENVIRONMENT KVORUM_EARLIER_SERVER=${server} ${ARGN})
  add_test(NAME upgrade_test.${name}.shards
           COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/shard_upgrade_test.py)
  set(programs KVORUM_SERVER=$<TARGET_FILE:kvorum-server> KVORUM_EARLIER_SERVER=${server})
  set_tests_properties(upgrade_test.${name}.shards PROPERTIES LABELS upgrade TIMEOUT 600 ENVIRONMENT
                                                              "${programs}" ${ARGN})
endfunction()

# Today's server as one that knows only the last release's version (storage/disk/cluster_version.h).
# It needs no history, and cannot show that a format has changed without a new version.
add_executable(kvorum_server_before $<TARGET_OBJECTS:kvorum-server>
                                    ${CMAKE_SOURCE_DIR}/storage/disk/cluster_version.cc)
target_compile_definitions(kvorum_server_before PRIVATE KVORUM_LATER_VERSIONS=-1)
target_link_libraries(kvorum_server_before PRIVATE kvorum_shell)
upgrade_from(stand_in ${CMAKE_CURRENT_BINARY_DIR}/kvorum_server_before)

# The last release is built from the repository's history when its tests run, once for all build
# directories.
set(commit d69105a)
set(directory ${CMAKE_SOURCE_DIR}/build/earlier-servers/${commit})
add_test(NAME upgrade_test.from_${commit}.build
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/build_earlier_server ${commit} ${CMAKE_SOURCE_DIR}
                 ${directory})
set_tests_properties(
  upgrade_test.from_${commit}.build PROPERTIES LABELS upgrade FIXTURES_SETUP ${commit} RUN_SERIAL ON
                                               TIMEOUT 3600)
upgrade_from(from_${commit} ${directory}/kvorum-server FIXTURES_REQUIRED ${commit})

# Only the real release serves at an older format.
if(NOT KVORUM_SANITIZE)
  add_test(NAME upgrade_test.from_${commit}.unraised
           COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/unraised_test.py)
  set(programs KVORUM_SERVER=$<TARGET_FILE:kvorum-server>
               KVORUM_EARLIER_SERVER=${directory}/kvorum-server
               KVORUM_CTL=$<TARGET_FILE:kvorum-ctl>
               KVORUM_CLOCK_LIBRARY=$<TARGET_FILE:kvorum_shifted_clock>)
  set_tests_properties(
    upgrade_test.from_${commit}.unraised PROPERTIES LABELS upgrade TIMEOUT 600 ENVIRONMENT
                                                    "${programs}" FIXTURES_REQUIRED ${commit})
endif()
