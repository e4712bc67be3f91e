# The hiredis client test. Also a project of its own, so that redis-tests/run can build it alone.
cmake_minimum_required(VERSION 4.4)
if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
  project(kvorum_redis_tests LANGUAGES CXX)
endif()

find_package(PkgConfig REQUIRED)
pkg_check_modules(hiredis REQUIRED IMPORTED_TARGET hiredis)

add_executable(redis_tests_hiredis hiredis_test.cc)
target_compile_features(redis_tests_hiredis PRIVATE cxx_std_23)
set_target_properties(redis_tests_hiredis PROPERTIES CXX_SCAN_FOR_MODULES OFF)
target_compile_options(redis_tests_hiredis PRIVATE -Wall -Wextra -Wpedantic -Werror)
target_link_libraries(redis_tests_hiredis PRIVATE PkgConfig::hiredis)
