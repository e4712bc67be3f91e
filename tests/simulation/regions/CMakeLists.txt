file(GLOB region_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
set(region_tests ${region_sources})
list(FILTER region_tests INCLUDE REGEX "_test\\.cc$")
list(FILTER region_sources EXCLUDE REGEX "_test\\.cc$")

add_library(kvorum_region_simulation STATIC ${region_sources})
kvorum_build_together(kvorum_region_simulation ${region_sources})
target_link_libraries(kvorum_region_simulation PUBLIC kvorum_simulation)

add_executable(region_simulation_test ${region_tests})
target_compile_options(region_simulation_test PRIVATE -O0) # they spend their time in the library
kvorum_build_together(region_simulation_test ${region_tests})
target_link_libraries(region_simulation_test PRIVATE kvorum_region_simulation GTest::gmock
                                                     GTest::gtest_main)
gtest_discover_tests(
  region_simulation_test
  TEST_PREFIX "region_simulation_test."
  TEST_FILTER "-*CampaignTest.*"
  DISCOVERY_MODE PRE_TEST
  DISCOVERY_TIMEOUT 60
  PROPERTIES LABELS simulation TIMEOUT ${timeout_s})
# With --long these take minutes.
gtest_discover_tests(
  region_simulation_test
  TEST_PREFIX "region_simulation_test."
  TEST_FILTER "*CampaignTest.*"
  DISCOVERY_MODE PRE_TEST
  DISCOVERY_TIMEOUT 60
  PROPERTIES LABELS simulation TIMEOUT 3600)
