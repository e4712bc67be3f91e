kvorum_library(kvorum_migration kvorum_regions)
kvorum_precompile(kvorum_migration ${CMAKE_SOURCE_DIR}/server/engine/node.h)
