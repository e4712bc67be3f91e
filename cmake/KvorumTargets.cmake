# kvorum_describe_sources(<target> <source>...)
#
# Puts each source into compile_commands.json, for editors and clang-tidy, without the batches and
# precompiled headers of <target>. `<target>_sources` compiles them that way, if it is asked for.
function(kvorum_describe_sources target)
  set_target_properties(${target} PROPERTIES EXPORT_COMPILE_COMMANDS OFF)
  add_library(${target}_sources OBJECT EXCLUDE_FROM_ALL ${ARGN})
  foreach(property IN ITEMS INCLUDE_DIRECTORIES COMPILE_DEFINITIONS COMPILE_OPTIONS)
    set_property(TARGET ${target}_sources PROPERTY ${property}
                                                   "$<TARGET_PROPERTY:${target},${property}>")
  endforeach()
endfunction()

# kvorum_build_together(<target> <source>...)
#
# Compiles up to KVORUM_BATCH_FILES files as one, as a file's headers take several times as long as
# the file itself. So a name in an anonymous namespace has to be unique in the target. Alone stays what
# the tests replace when they link.
function(kvorum_build_together target)
  set(alone ${ARGN})
  list(FILTER alone INCLUDE REGEX "/cluster_version\\.cc$")
  set_source_files_properties(${alone} ${KVORUM_BUILD_ALONE} PROPERTIES SKIP_UNITY_BUILD_INCLUSION
                                                                        ON)
  set(together ${ARGN})
  list(REMOVE_ITEM together "" ${alone} ${KVORUM_BUILD_ALONE})
  list(LENGTH together files)
  if(files GREATER 1)
    # Of equal size, so that no core is left with one long batch at the end.
    math(EXPR batches "(${files} + ${KVORUM_BATCH_FILES} - 1) / ${KVORUM_BATCH_FILES}")
    math(EXPR size "(${files} + ${batches} - 1) / ${batches}")
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${size})
  endif()
  kvorum_describe_sources(${target} ${ARGN})
endfunction()

# kvorum_library(<target> [<library to link>...])
#
# One static library from the *.cc files of the folder and those below, main.cc excepted. It links,
# publicly, exactly what is named here: that is how an arrow of docs/internals/architecture.md is drawn. A
# folder that has only headers becomes an INTERFACE library.
function(kvorum_library target)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
  list(FILTER sources EXCLUDE REGEX "/main\\.cc$")
  kvorum_library_of(${target} "${sources}" ${ARGN})
endfunction()

# kvorum_library_of(<target> "<source>;..." [<library to link>...])
#
# The same for these files of the folder.
function(kvorum_library_of target sources)
  if(sources)
    add_library(${target} STATIC ${sources})
    kvorum_build_together(${target} ${sources})
    set(visibility PUBLIC)
  else()
    add_library(${target} INTERFACE)
    set(visibility INTERFACE)
  endif()
  target_include_directories(${target} ${visibility} ${CMAKE_SOURCE_DIR})
  target_link_libraries(${target} ${visibility} ${ARGN})
endfunction()

# kvorum_program(<target> <source> [<library to link>...])
#
# An executable for users, directly in the build directory, with jemalloc unless a sanitizer brings
# its own allocator. Nothing when the source does not exist or only fuzz targets are wanted.
function(kvorum_program target source)
  file(GLOB found CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${source})
  if(KVORUM_FUZZ OR NOT found)
    return()
  endif()
  add_executable(${target} ${source})
  kvorum_describe_sources(${target} ${source})
  # By the build id, a debugger finds the symbols of the package.
  target_link_options(${target} PRIVATE LINKER:-z,relro,-z,now,--build-id)
  target_link_libraries(${target} PRIVATE ${ARGN})
  if(NOT KVORUM_SANITIZE)
    target_link_libraries(${target} PRIVATE PkgConfig::jemalloc)
  endif()
  set_target_properties(${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endfunction()

# kvorum_precompile(<name> <level> [DEFINE <definition>...] HEADERS <header>... FOR <target>...)
#
# GCC stores its optimisation settings with the headers, so the targets must all have that level.
set(CMAKE_PCH_PROLOGUE "") # the default would hide the warnings of our own headers
function(kvorum_precompile name level)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "DEFINE;HEADERS;FOR")
  file(CONFIGURE OUTPUT empty.cc CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/empty.cc)
  target_compile_options(${name} PRIVATE ${level})
  target_compile_definitions(${name} PRIVATE ${arg_DEFINE})
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR})
  list(TRANSFORM arg_HEADERS REPLACE "^(.+)$" "<\\1>")
  target_precompile_headers(${name} PRIVATE ${arg_HEADERS})
  set_target_properties(${name} PROPERTIES EXPORT_COMPILE_COMMANDS OFF)
  # ccache must compare the files themselves. By default it falls back on the preprocessor's output,
  # which lacks the macros, and would return stale headers.
  set_property(TARGET ${name} PROPERTY CXX_COMPILER_LAUNCHER env CCACHE_DEPEND=1
                                       CCACHE_NAMESPACE=headers ${CMAKE_CXX_COMPILER_LAUNCHER})
  foreach(target IN LISTS arg_FOR)
    get_target_property(options ${target} COMPILE_OPTIONS)
    separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS_RELEASE}")
    list(APPEND flags ${options})
    list(FILTER flags INCLUDE REGEX "^-O")
    list(GET flags -1 own_level)
    if(NOT own_level STREQUAL level)
      message(FATAL_ERROR "${target} is compiled with ${own_level}, but ${name} with ${level}")
    endif()
    target_compile_definitions(${target} PRIVATE ${arg_DEFINE})
    target_precompile_headers(${target} REUSE_FROM ${name})
  endforeach()
endfunction()

# kvorum_reads_source(<file>...)
#
# These tests read files of the repository (documents, golden output): KVORUM_SOURCE_DIR is where it
# lies. Only these, so that a compiler's cache serves every other one wherever that is.
function(kvorum_reads_source)
  set_source_files_properties(
    ${ARGN} PROPERTIES COMPILE_DEFINITIONS KVORUM_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
endfunction()

# kvorum_test(<target> <label> [<library to link>...])
#
# One GoogleTest executable from the *.cc files of the folder and those below; ctest knows each test
# by `<target>.<suite>.<test>` and by its label. Nothing when the folder has no tests.
#
# Under a sanitizer, starting and ending a process takes longer than most tests. So there they run in
# as many parts as there are files, each named `<target>.part_<number>`.
function(kvorum_test target label)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
  set(tests ${sources})
  list(FILTER tests INCLUDE REGEX "_test\\.cc$")
  if(NOT tests)
    return()
  endif()
  add_executable(${target} ${sources})
  kvorum_build_together(${target} ${sources})
  target_include_directories(${target} PRIVATE ${CMAKE_SOURCE_DIR})
  target_link_libraries(${target} PRIVATE ${ARGN} GTest::gmock GTest::gtest_main)
  if(KVORUM_SANITIZE)
    list(LENGTH tests parts)
    foreach(part RANGE 1 ${parts})
      math(EXPR index "${part} - 1")
      add_test(NAME ${target}.part_${part} COMMAND ${target})
      set_tests_properties(
        ${target}.part_${part}
        PROPERTIES LABELS ${label} TIMEOUT 600
                   ENVIRONMENT "GTEST_TOTAL_SHARDS=${parts};GTEST_SHARD_INDEX=${index}")
    endforeach()
    return()
  endif()
  gtest_discover_tests(
    ${target}
    TEST_PREFIX "${target}."
    DISCOVERY_MODE PRE_TEST
    DISCOVERY_TIMEOUT 60
    PROPERTIES LABELS ${label} TIMEOUT 300)
endfunction()

# kvorum_python_tests([PREFIX <text>] ENVIRONMENT <name>=<value>...)
#
# Each unittest class of the *_test.py files of the folder and those below is a test with the label
# `integration`. ctest looks for them at each start: see tests/support/find_python_tests.py.
function(kvorum_python_tests)
  cmake_parse_arguments(PARSE_ARGV 0 arg "" "PREFIX" "ENVIRONMENT")
  set(script ${CMAKE_CURRENT_BINARY_DIR}/python_tests.cmake)
  list(JOIN arg_ENVIRONMENT "]] [[" variables)
  file(
    GENERATE
    OUTPUT ${script}
    CONTENT
      "execute_process(
  COMMAND [[${Python3_EXECUTABLE}]] -B [[${CMAKE_SOURCE_DIR}/tests/support/find_python_tests.py]]
          [[${CMAKE_CURRENT_SOURCE_DIR}]] [[--prefix=${arg_PREFIX}]] [[${variables}]]
  OUTPUT_VARIABLE tests COMMAND_ERROR_IS_FATAL ANY)
cmake_language(EVAL CODE \"\${tests}\")
")
  set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${script})
endfunction()
