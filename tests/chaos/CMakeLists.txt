add_compile_options(-O1)

# Preloaded into the nodes; shifted_clock.cc says what it does.
add_library(kvorum_shifted_clock MODULE shifted_clock.cc)

file(GLOB chaos_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
set(chaos_tests ${chaos_sources})
list(FILTER chaos_tests INCLUDE REGEX "_test\\.cc$")
list(FILTER chaos_sources EXCLUDE REGEX "_test\\.cc$|_main\\.cc$|/shifted_clock\\.cc$")

add_library(kvorum_chaos_run STATIC ${chaos_sources})
kvorum_build_together(kvorum_chaos_run ${chaos_sources})
target_compile_definitions(kvorum_chaos_run
                           PRIVATE KVORUM_SHIFTED_CLOCK="$<TARGET_FILE:kvorum_shifted_clock>")
target_link_libraries(kvorum_chaos_run PUBLIC kvorum_integration)
add_dependencies(kvorum_chaos_run kvorum_shifted_clock)

add_executable(kvorum_chaos chaos_main.cc)
target_link_libraries(kvorum_chaos PRIVATE kvorum_chaos_run)
set_target_properties(kvorum_chaos PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

# KVORUM_CHAOS_SECONDS says how long it lasts. A sanitizer's runtime has to be loaded first, and the
# clock of the nodes is preloaded.
if(NOT KVORUM_SANITIZE)
  add_test(NAME chaos.nothing_acknowledged_is_lost COMMAND kvorum_chaos)
  add_test(NAME chaos.over_tls COMMAND kvorum_chaos --tls)
  add_test(NAME chaos.with_a_witness COMMAND kvorum_chaos --witness)
  set_tests_properties(chaos.nothing_acknowledged_is_lost chaos.over_tls chaos.with_a_witness
                       PROPERTIES LABELS chaos TIMEOUT 1200 COST 1000)

  # KVORUM_REGION_CHAOS_SECONDS says how long these last.
  set(across_regions
      ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/regions/run.py --server
      $<TARGET_FILE:kvorum-server> --proxy $<TARGET_FILE:kvorum_link_proxy> --clock
      $<TARGET_FILE:kvorum_shifted_clock>)
  add_test(NAME chaos.three_regions COMMAND ${across_regions})
  add_test(NAME chaos.leaderless COMMAND ${across_regions} --leaderless)
  add_test(NAME chaos.moving_slots
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/shards/run.py --server
                   $<TARGET_FILE:kvorum-server>)
  set_tests_properties(chaos.three_regions chaos.leaderless chaos.moving_slots
                       PROPERTIES LABELS chaos TIMEOUT 1200 COST 500)
endif()
add_test(NAME chaos_test.region_verdict
         COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/regions/verdict_test.py)
set_tests_properties(chaos_test.region_verdict PROPERTIES LABELS integration TIMEOUT 300)

add_executable(chaos_test ${chaos_tests})
target_compile_options(chaos_test PRIVATE -O0)
kvorum_build_together(chaos_test ${chaos_tests})
target_link_libraries(chaos_test PRIVATE kvorum_chaos_run GTest::gmock GTest::gtest_main)
gtest_discover_tests(
  chaos_test
  TEST_PREFIX "chaos_test."
  DISCOVERY_MODE PRE_TEST
  DISCOVERY_TIMEOUT 60
  PROPERTIES LABELS integration TIMEOUT 300)
