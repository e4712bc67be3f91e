file(GLOB shard_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
set(shard_tests ${shard_sources})
list(FILTER shard_tests INCLUDE REGEX "_test\\.cc$")
list(FILTER shard_sources EXCLUDE REGEX "_test\\.cc$")

add_library(kvorum_shard_simulation STATIC ${shard_sources})
kvorum_build_together(kvorum_shard_simulation ${shard_sources})
target_link_libraries(kvorum_shard_simulation PUBLIC kvorum_region_simulation)

add_executable(shard_simulation_test ${shard_tests})
target_compile_options(shard_simulation_test PRIVATE -O0) # they spend their time in the library
kvorum_build_together(shard_simulation_test ${shard_tests})
target_link_libraries(shard_simulation_test PRIVATE kvorum_shard_simulation GTest::gmock
                                                    GTest::gtest_main)
gtest_discover_tests(
  shard_simulation_test
  TEST_PREFIX "shard_simulation_test."
  TEST_FILTER "-*CampaignTest.*"
  DISCOVERY_MODE PRE_TEST
  DISCOVERY_TIMEOUT 60
  PROPERTIES LABELS simulation TIMEOUT ${timeout_s})
# With --long these take minutes.
gtest_discover_tests(
  shard_simulation_test
  TEST_PREFIX "shard_simulation_test."
  TEST_FILTER "*CampaignTest.*"
  DISCOVERY_MODE PRE_TEST
  DISCOVERY_TIMEOUT 60
  PROPERTIES LABELS simulation TIMEOUT 3600)
