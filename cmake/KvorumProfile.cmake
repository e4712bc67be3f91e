# The two builds of scripts/optimize. They share a directory, as GCC names functions by their paths.
set(KVORUM_PROFILE "" CACHE STRING "generate or use (scripts/optimize); empty: no profile")
if(NOT KVORUM_PROFILE)
  return()
endif()
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  message(FATAL_ERROR "KVORUM_PROFILE needs GCC")
endif()

# -O2, as the profile shows where larger code pays. No two profiles are the same, so ccache would
# not help, and warnings differ from build to build.
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1 -DNDEBUG")
unset(CMAKE_CXX_COMPILER_LAUNCHER)
set(KVORUM_WERROR OFF)
# In both builds: with LTO, GCC 14 gives some functions another shape before it adds the counters,
# and then refuses a profile that was recorded without.
set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ON)

if(KVORUM_PROFILE STREQUAL "generate")
  add_compile_options(-fprofile-generate)
  add_link_options(-fprofile-generate)
elseif(KVORUM_PROFILE STREQUAL "use")
  # Code that the training has not reached is optimised as usual, not for size. The correction is
  # for counters that two threads have changed at once.
  set(use_profile -fprofile-use -fprofile-partial-training -fprofile-correction
                  -Wno-missing-profile)
  add_compile_options(${use_profile})
  add_link_options(${use_profile})
else()
  message(FATAL_ERROR "KVORUM_PROFILE is generate, use or empty, not ${KVORUM_PROFILE}")
endif()
