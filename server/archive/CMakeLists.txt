kvorum_library(kvorum_archiver kvorum_engine kvorum_archive)
kvorum_precompile(kvorum_archiver ${CMAKE_SOURCE_DIR}/server/engine/node.h)
