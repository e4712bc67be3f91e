cmake_minimum_required(VERSION 4.4)
file(STRINGS server/engine/options/version.h version REGEX " kVersion = ")
string(REGEX MATCH "[0-9]+\\.[0-9]+\\.[0-9]+" version "${version}")
project(kvorum VERSION ${version} LANGUAGES CXX)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS server/engine/options/version.h)

if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
   OR (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22))
  message(FATAL_ERROR "kvorum needs GCC 16 or clang 22, but ${CMAKE_CXX_COMPILER} is "
                      "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}")
endif()
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # there are none, and scanned files join no batch
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

set(KVORUM_SANITIZE "" CACHE STRING "Value for -fsanitize= in every target, empty for none")
option(KVORUM_FUZZ "Build only the libFuzzer targets (clang)" OFF)
option(KVORUM_QUICK_BUILD "Precompile headers, leave out line numbers, and optimise the tools less" OFF)
option(KVORUM_LTO "Optimise across files at link time (every executable links slowly)" OFF)

if(NOT CMAKE_BUILD_TYPE)
  message(STATUS "No build type given: Release")
  set(CMAKE_BUILD_TYPE Release)
endif()
# Debug builds run the tests too, so they may not be slow; CHECK is on in every build.
set(CMAKE_CXX_FLAGS_DEBUG "-Og -g")
# Line numbers only: types would take a third of the time to compile.
set(CMAKE_CXX_FLAGS_RELEASE "-O3 -g1 -DNDEBUG")
if(KVORUM_QUICK_BUILD)
  set(CMAKE_CXX_FLAGS_RELEASE "-O3 -DNDEBUG")
endif()

set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ${KVORUM_LTO})

# Larger batches make a first build cheaper, smaller ones the build after a change.
set(KVORUM_BATCH_FILES 160)
if(CMAKE_BUILD_TYPE STREQUAL "Debug" AND NOT KVORUM_SANITIZE)
  set(KVORUM_BATCH_FILES 10)
endif()
set(KVORUM_BUILD_ALONE "" CACHE STRING "Sources that are in no batch (scripts/mutants sets it)")

include(cmake/KvorumCcache.cmake)
include(cmake/KvorumCompilerPool.cmake)
include(cmake/KvorumTargets.cmake)
include(cmake/KvorumProfile.cmake)
include(cmake/KvorumCompileOptions.cmake)
include(cmake/KvorumDependencies.cmake)

# The arrows of docs/internals/architecture.md: every folder is one library and links only what it may use.
add_subdirectory(base)
add_subdirectory(lua)
add_subdirectory(resp)
add_subdirectory(storage)
add_subdirectory(replication)
add_subdirectory(server/engine)
add_subdirectory(server/cluster)
add_subdirectory(server/links)
add_subdirectory(server/regions)
add_subdirectory(server/shards)
add_subdirectory(server/migration)
add_subdirectory(server/archive)
add_subdirectory(server/commands)
add_subdirectory(server/import)
add_subdirectory(server/shell)
add_subdirectory(tools)
if(NOT KVORUM_FUZZ)
  include(cmake/KvorumCommit.cmake)
  add_subdirectory(packaging)
endif()

# The server can be built where the packages of the tests are not installed, or not all of them:
# then there are no tests, unless BUILD_TESTING asks for them.
include(cmake/KvorumTestDependencies.cmake)
if(NOT DEFINED BUILD_TESTING AND KVORUM_MISSING_TEST_PACKAGES)
  message(STATUS "Without tests: they need ${KVORUM_MISSING_TEST_PACKAGES}")
elseif(BUILD_TESTING AND KVORUM_MISSING_TEST_PACKAGES)
  message(FATAL_ERROR "The tests need ${KVORUM_MISSING_TEST_PACKAGES}: "
                      "scripts/install-dependencies test, or -DBUILD_TESTING=OFF")
elseif(BUILD_TESTING OR NOT DEFINED BUILD_TESTING)
  enable_testing()
  add_subdirectory(tests)
  file(GLOB redis_tests CONFIGURE_DEPENDS redis-tests/CMakeLists.txt)
  if(redis_tests AND NOT KVORUM_FUZZ)
    add_subdirectory(redis-tests)
  endif()
endif()

if(KVORUM_QUICK_BUILD AND NOT KVORUM_PROFILE AND CMAKE_BUILD_TYPE STREQUAL "Release"
   AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  include(cmake/KvorumPrecompiledHeaders.cmake)
endif()
