# Each <name>_fuzz.cc is one target with the corpus corpus/<name>/. With the preset `fuzz` it is a
# libFuzzer program; elsewhere all are in one program, which feeds each its corpus once, as a test.
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
set(targets ${sources})
list(FILTER targets INCLUDE REGEX "_fuzz\\.cc$")
list(FILTER sources EXCLUDE REGEX "_fuzz\\.cc$|_main\\.cc$")

if(NOT KVORUM_FUZZ)
  add_compile_options(-O0) # a corpus is replayed faster than this code is optimised

  # The targets are compiled as one file, in which each entry point has its own name.
  set(includes "#include \"tests/fuzz/corpus_targets.h\"\n")
  set(lookups "")
  foreach(source IN LISTS targets)
    cmake_path(GET source STEM target)
    string(REGEX REPLACE "_fuzz$" "" name ${target})
    string(APPEND includes "#define LLVMFuzzerTestOneInput ${target}\n"
           "#include \"tests/fuzz/${target}.cc\"\n#undef LLVMFuzzerTestOneInput\n")
    string(APPEND lookups "  if (name == \"${name}\") return ${target};\n")
    add_test(NAME fuzz.${name} COMMAND fuzz_corpus ${name}
                                       ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
    set_tests_properties(fuzz.${name} PROPERTIES LABELS fuzz TIMEOUT 300)
  endforeach()
  file(CONFIGURE OUTPUT corpus_targets.cc CONTENT [[
${includes}
kvorum::fuzz::Target kvorum::fuzz::find_target(std::string_view name) {
${lookups}  return nullptr;
}
]])
  add_executable(fuzz_corpus corpus_main.cc ${CMAKE_CURRENT_BINARY_DIR}/corpus_targets.cc ${sources})
  set_target_properties(fuzz_corpus PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
  kvorum_describe_sources(fuzz_corpus corpus_main.cc ${targets} ${sources})
  target_link_libraries(fuzz_corpus PRIVATE kvorum_simulation kvorum_shell)
  return()
endif()

add_library(kvorum_fuzz_support STATIC ${sources})
target_link_libraries(kvorum_fuzz_support PUBLIC kvorum_simulation kvorum_import kvorum_test_support)

foreach(source IN LISTS targets)
  cmake_path(GET source STEM target)
  string(REGEX REPLACE "_fuzz$" "" name ${target})
  add_executable(${target} ${source})
  if(name STREQUAL rdb) # needs no node, and is built in a fraction of the time without one
    target_link_libraries(${target} PRIVATE kvorum_rdb)
  elseif(name STREQUAL json)
    target_link_libraries(${target} PRIVATE kvorum_json)
  elseif(name STREQUAL search)
    target_link_libraries(${target} PRIVATE kvorum_search)
  elseif(name STREQUAL lua_codecs)
    target_link_libraries(${target} PRIVATE kvorum_lua)
  else()
    target_link_libraries(${target} PRIVATE kvorum_fuzz_support)
  endif()
  target_link_options(${target} PRIVATE -fsanitize=fuzzer)
  add_test(NAME fuzz.${name} COMMAND ${target} -runs=0 ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
  set_tests_properties(fuzz.${name} PROPERTIES LABELS fuzz TIMEOUT 300)
endforeach()

# These, without the rest of the shell.
file(GLOB config_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/server/shell/config/*.cc)
add_library(kvorum_fuzz_config STATIC ${config_sources})
target_link_libraries(kvorum_fuzz_config PUBLIC kvorum_commands tomlplusplus::tomlplusplus)
target_link_libraries(configuration_fuzz PRIVATE kvorum_fuzz_config)
target_link_libraries(redis_conf_fuzz PRIVATE kvorum_fuzz_config)
set(tls_parts certificate_facts certificate_files openssl tls_contexts tls_stream)
list(TRANSFORM tls_parts REPLACE ".+" "${CMAKE_SOURCE_DIR}/server/shell/net/tls/\\0.cc")
target_sources(tls_handshake_fuzz PRIVATE ${tls_parts})
