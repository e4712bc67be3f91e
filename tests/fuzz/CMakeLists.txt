# Each <name>_fuzz.cc is one target with the corpus corpus/<name>/. With the preset `fuzz` it is a
# libFuzzer program; elsewhere corpus_main.cc feeds it the corpus once, as a test.
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
set(targets ${sources})
list(FILTER targets INCLUDE REGEX "_fuzz\\.cc$")
list(FILTER sources EXCLUDE REGEX "_fuzz\\.cc$|_main\\.cc$")

if(NOT KVORUM_FUZZ)
  add_compile_options(-O0) # a corpus is replayed faster than this code is optimised
endif()

add_library(kvorum_fuzz_support STATIC ${sources})
target_link_libraries(kvorum_fuzz_support PUBLIC kvorum_simulation kvorum_test_support)

foreach(source IN LISTS targets)
  cmake_path(GET source STEM target)
  string(REGEX REPLACE "_fuzz$" "" name ${target})
  add_executable(${target} ${source})
  if(name STREQUAL rdb) # needs no node, and is built in a fraction of the time without one
    target_link_libraries(${target} PRIVATE kvorum_rdb)
  elseif(name STREQUAL lua_codecs)
    target_link_libraries(${target} PRIVATE kvorum_lua)
  else()
    target_link_libraries(${target} PRIVATE kvorum_fuzz_support)
  endif()
  if(KVORUM_FUZZ)
    target_link_options(${target} PRIVATE -fsanitize=fuzzer)
    set(run_once -runs=0)
  else()
    target_sources(${target} PRIVATE corpus_main.cc)
    set(run_once)
  endif()
  add_test(NAME fuzz.${name} COMMAND ${target} ${run_once} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
  set_tests_properties(fuzz.${name} PROPERTIES LABELS fuzz TIMEOUT 300)
endforeach()

# These, without the rest of the shell.
target_sources(
  configuration_fuzz PRIVATE ${CMAKE_SOURCE_DIR}/server/shell/command_line.cc
                             ${CMAKE_SOURCE_DIR}/server/shell/config_file.cc
                             ${CMAKE_SOURCE_DIR}/server/shell/config_rewrite.cc)
target_link_libraries(configuration_fuzz PRIVATE tomlplusplus::tomlplusplus)
