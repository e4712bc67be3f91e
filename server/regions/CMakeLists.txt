kvorum_library(kvorum_regions kvorum_links PkgConfig::nettle)
kvorum_precompile(kvorum_regions ${CMAKE_SOURCE_DIR}/server/engine/node.h)
