file(GLOB application_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
set(application_tests ${application_sources})
list(FILTER application_tests INCLUDE REGEX "_test\\.cc$")
list(FILTER application_sources EXCLUDE REGEX "_test\\.cc$")

add_library(kvorum_application_simulation STATIC ${application_sources})
kvorum_build_together(kvorum_application_simulation ${application_sources})
target_link_libraries(kvorum_application_simulation PUBLIC kvorum_simulation)

add_executable(application_simulation_test ${application_tests})
target_compile_options(application_simulation_test PRIVATE -O0) # they spend their time in the library
kvorum_build_together(application_simulation_test ${application_tests})
target_link_libraries(application_simulation_test PRIVATE kvorum_application_simulation GTest::gmock
                                                    GTest::gtest_main)
gtest_discover_tests(
  application_simulation_test
  TEST_PREFIX "application_simulation_test."
  TEST_FILTER "-*CampaignTest.*"
  DISCOVERY_MODE PRE_TEST
  DISCOVERY_TIMEOUT 60
  PROPERTIES LABELS simulation TIMEOUT ${timeout_s})
# With --long these take minutes.
gtest_discover_tests(
  application_simulation_test
  TEST_PREFIX "application_simulation_test."
  TEST_FILTER "*CampaignTest.*"
  DISCOVERY_MODE PRE_TEST
  DISCOVERY_TIMEOUT 60
  PROPERTIES LABELS simulation TIMEOUT 3600)
