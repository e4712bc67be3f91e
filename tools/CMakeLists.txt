if(KVORUM_QUICK_BUILD) # the tools spend their time in the server's libraries
  add_compile_options(-Og -DXXH_NO_INLINE_HINTS=1)
endif()
file(GLOB parts CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc
     ${CMAKE_CURRENT_SOURCE_DIR}/recover/*.cc)
list(FILTER parts EXCLUDE REGEX "/kvorum_wal\\.cc$")
add_library(kvorum_wal_parts STATIC ${parts})
kvorum_build_together(kvorum_wal_parts ${parts})
target_link_libraries(kvorum_wal_parts PUBLIC kvorum_import kvorum_restore kvorum_shard_data
                                              kvorum_tool_client nlohmann_json::nlohmann_json
                      PRIVATE CLI11::CLI11)
kvorum_program(kvorum-wal kvorum_wal.cc kvorum_wal_parts)

add_subdirectory(client)
add_subdirectory(compare)
add_subdirectory(ctl)
