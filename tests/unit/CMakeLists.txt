# The tests have to build quickly, not to run fast.
add_compile_options(-O0)

add_subdirectory(base)
add_subdirectory(lua)
add_subdirectory(resp)
add_subdirectory(storage)
add_subdirectory(replication)
add_subdirectory(engine)
add_subdirectory(node)
add_subdirectory(region_transport)
add_subdirectory(shell)
add_subdirectory(tools)
