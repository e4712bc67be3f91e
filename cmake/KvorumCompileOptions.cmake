# Flags of every target of ours, the tests included.
add_compile_options(-Wall -Wextra -Wpedantic)
# Another compiler has other warnings, which should not keep anybody from building a release.
string(REGEX MATCH "^(GNU-16|Clang-22)\\." tested_compiler
             "${CMAKE_CXX_COMPILER_ID}-${CMAKE_CXX_COMPILER_VERSION}")
string(COMPARE NOTEQUAL "${tested_compiler}" "" tested_compiler)
option(KVORUM_WERROR "Warnings are errors (default: with GCC 16 and clang 22)" ${tested_compiler})
if(KVORUM_WERROR)
  add_compile_options(-Werror)
endif()
# Debian's Abseil includes <ciso646>, which has a #warning since C++20.
add_compile_options(-Wno-cpp)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC takes the unused half of absl::InlinedVector's union for uninitialised.
  add_compile_options(-Wno-maybe-uninitialized)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_BUILD_TYPE STREQUAL "Debug")
  # With -Og GCC cannot always inline what xxHash demands, and stops.
  add_compile_definitions(XXH_NO_INLINE_HINTS=1)
endif()
if(CMAKE_INTERPROCEDURAL_OPTIMIZATION)
  add_compile_definitions(KVORUM_LTO)  # base/flatten.h
endif()

# Scores and distances have to come out alike on all nodes. On arm64 the compiler would otherwise
# fuse a product and a sum, and round once instead of twice.
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  add_compile_options(-ffp-contract=off)
endif()

# __FILE__ (CHECK messages) and debug information are relative to the repository, wherever that
# lies. The second form is how the compiler sees the repository through ccache.
file(RELATIVE_PATH source_from_build ${CMAKE_BINARY_DIR} ${CMAKE_SOURCE_DIR})
add_compile_options(-ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
if(source_from_build MATCHES "^[./]+$")
  add_compile_options(-ffile-prefix-map=${source_from_build}=)
endif()

if(KVORUM_SANITIZE)
  # A sanitizer's report needs line numbers only.
  add_compile_options(
    -fsanitize=${KVORUM_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer -g1)
  add_link_options(-fsanitize=${KVORUM_SANITIZE})
  # The tests start thousands of processes. As a PIE each would first relocate the sanitizer's tables.
  string(APPEND CMAKE_EXE_LINKER_FLAGS " -no-pie")
endif()
if(KVORUM_SANITIZE STREQUAL "thread")
  # This sanitizer records every call, and -Og inlines hardly any.
  add_compile_options(-O1)
endif()
if(KVORUM_FUZZ)
  if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    message(FATAL_ERROR "KVORUM_FUZZ needs clang: use the preset `fuzz`")
  endif()
  add_compile_options(-fsanitize=fuzzer-no-link -gline-tables-only)
endif()
