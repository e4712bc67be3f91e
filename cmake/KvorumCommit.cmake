# Runs at every build, and touches its files only if the commit is another one.
set(KVORUM_COMMIT_SOURCE ${CMAKE_BINARY_DIR}/commit/commit.cc)
set(KVORUM_COMMIT_RECORD ${CMAKE_BINARY_DIR}/commit/commit.cmake)
add_custom_target(
  kvorum_commit
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DRELEASE=${PROJECT_VERSION}
          -DOUTPUT=${CMAKE_BINARY_DIR}/commit -P ${CMAKE_SOURCE_DIR}/cmake/WriteCommit.cmake
  BYPRODUCTS ${KVORUM_COMMIT_SOURCE} ${KVORUM_COMMIT_RECORD}
  COMMENT "Looking for the commit"
  VERBATIM)

# The programs that name it (base/build.h).
foreach(program IN ITEMS kvorum-server kvorum-wal kvorum-compare kvorum-ctl)
  target_sources(${program} PRIVATE ${KVORUM_COMMIT_SOURCE})
  # It is compiled after each commit, and is quicker without precompiled headers.
  set_source_files_properties(${KVORUM_COMMIT_SOURCE} TARGET_DIRECTORY ${program}
                              PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
  add_dependencies(${program} kvorum_commit)
endforeach()
