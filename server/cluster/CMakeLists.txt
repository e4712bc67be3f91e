kvorum_library(kvorum_cluster kvorum_engine)
kvorum_precompile(kvorum_cluster ${CMAKE_SOURCE_DIR}/server/engine/node.h
                  ${CMAKE_SOURCE_DIR}/server/cluster/core/cluster.h)
