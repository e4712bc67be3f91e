# The simulator is a library, so that its tests and its runner share it.
file(GLOB simulation_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
set(simulation_tests ${simulation_sources})
list(FILTER simulation_tests INCLUDE REGEX "_test\\.cc$")
list(FILTER simulation_sources EXCLUDE REGEX "_test\\.cc$|_main\\.cc$")

if(KVORUM_FUZZ)
  # The simulated machines alone, without the checkers, which know only the simulator's own clients.
  list(FILTER simulation_sources INCLUDE REGEX
       "/simulated_(bucket|connection|host|network|node|dialler)\\.cc$")
endif()

add_compile_options(-O1)

add_library(kvorum_simulation STATIC ${simulation_sources})
kvorum_build_together(kvorum_simulation ${simulation_sources})
target_include_directories(kvorum_simulation PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(kvorum_simulation PUBLIC kvorum_commands kvorum_test_support
                                               nlohmann_json::nlohmann_json)

if(KVORUM_FUZZ)
  return()
endif()

kvorum_program(kvorum_simulator simulator_main.cc kvorum_application_simulation
               kvorum_shard_simulation)

add_executable(simulation_test ${simulation_tests})
target_compile_options(simulation_test PRIVATE -O0) # they spend their time in the library
kvorum_build_together(simulation_test ${simulation_tests})
target_link_libraries(simulation_test PRIVATE kvorum_simulation GTest::gmock GTest::gtest_main)
set(timeout_s 300)
if(CMAKE_BUILD_TYPE STREQUAL "Debug")
  set(timeout_s 3600) # everything takes many times as long, above all with sanitizers
endif()
gtest_discover_tests(
  simulation_test
  TEST_PREFIX "simulation_test."
  TEST_FILTER "-*CampaignTest.*"
  DISCOVERY_MODE PRE_TEST
  DISCOVERY_TIMEOUT 60
  PROPERTIES LABELS simulation TIMEOUT ${timeout_s})
# With --long these take minutes.
gtest_discover_tests(
  simulation_test
  TEST_PREFIX "simulation_test."
  TEST_FILTER "*CampaignTest.*"
  DISCOVERY_MODE PRE_TEST
  DISCOVERY_TIMEOUT 60
  PROPERTIES LABELS simulation TIMEOUT 3600)

add_test(NAME simulate_script_test
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/simulate_script_test.py)
set_tests_properties(
  simulate_script_test PROPERTIES LABELS simulation TIMEOUT ${timeout_s} ENVIRONMENT
                                  KVORUM_SIMULATOR=$<TARGET_FILE:kvorum_simulator>)

add_subdirectory(applications)
add_subdirectory(regions)
add_subdirectory(shards)
