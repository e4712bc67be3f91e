# The tests have to build quickly, not to run fast.
add_compile_options(-O0)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND KVORUM_SANITIZE MATCHES "address")
  add_compile_options(--param=asan-instrumentation-with-call-threshold=0)  # the same checks, as calls
endif()

add_subdirectory(archive)
add_subdirectory(shell)
# The others start no thread, so ThreadSanitizer would spend hours on them and could find nothing.
if(KVORUM_SANITIZE STREQUAL "thread")
  return()
endif()

add_subdirectory(base)
add_subdirectory(json)
add_subdirectory(lua)
add_subdirectory(resp)
add_subdirectory(storage)
add_subdirectory(regions)
add_subdirectory(shards)
add_subdirectory(replication)
add_subdirectory(engine)
add_subdirectory(node)
add_subdirectory(region_transport)
add_subdirectory(tools)
add_subdirectory(region_storage)
