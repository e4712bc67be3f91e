# The load generator of scripts/bench. It shares no code with the server: it must not see it as it
# sees itself.
set(load_parts connection.cc latency_histogram.cc options.cc reply_scanner.cc request_writer.cc
               result_json.cc server_time.cc target_load.cc tls_session.cc)
add_library(kvorum_load_parts STATIC ${load_parts})
kvorum_build_together(kvorum_load_parts ${load_parts})
target_include_directories(kvorum_load_parts PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(kvorum_load_parts PUBLIC OpenSSL::SSL)

add_executable(kvorum_load main.cc)
target_link_libraries(kvorum_load PRIVATE kvorum_load_parts)
set_target_properties(kvorum_load PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

# The limit beside which scripts/bench shows GET.
add_executable(kvorum_canned canned_server.cc)
target_link_libraries(kvorum_canned PRIVATE kvorum_load_parts)
set_target_properties(kvorum_canned PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

# Delays and cuts the links between regions, for scripts/bench and for tests.
add_executable(kvorum_link_proxy link_proxy.cc)
target_include_directories(kvorum_link_proxy PRIVATE ${CMAKE_SOURCE_DIR})
set_target_properties(kvorum_link_proxy PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

# The slow disks and distant peers of the section `cloud`.
add_library(kvorum_cloud_machine MODULE cloud_machine.cc)
target_include_directories(kvorum_cloud_machine PRIVATE ${CMAKE_SOURCE_DIR})
set_target_properties(kvorum_cloud_machine PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY
                                                                ${CMAKE_BINARY_DIR})

add_subdirectory(unit)
add_test(NAME load_truth_test
         COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/load_truth_test.py
                 $<TARGET_FILE:kvorum_load>)
add_test(NAME failover_truth_test
         COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/failover_truth_test.py)
add_test(NAME bench_peers_test
         COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/bench_peers_test.py
                 $<TARGET_FILE:kvorum_load> $<TARGET_FILE:kvorum_canned>)
set_tests_properties(load_truth_test failover_truth_test bench_peers_test
                     PROPERTIES LABELS integration TIMEOUT 120)

# No test runs it; `scripts/test --long` builds it.
add_executable(keyspace_benchmark EXCLUDE_FROM_ALL keyspace_benchmark.cc)
# Sanitizers bring an allocator of their own.
set(keyspace_benchmark_allocator PkgConfig::jemalloc)
if(KVORUM_SANITIZE)
  set(keyspace_benchmark_allocator "")
endif()
target_link_libraries(keyspace_benchmark PRIVATE kvorum_storage benchmark::benchmark
                                                 ${keyspace_benchmark_allocator})

# The peer of the section `vectors`. hnswlib chooses its vector instructions when it is compiled.
add_executable(kvorum_vector_peer EXCLUDE_FROM_ALL vector_peer.cc)
target_include_directories(kvorum_vector_peer PRIVATE ${CMAKE_SOURCE_DIR})
target_compile_options(kvorum_vector_peer PRIVATE -O3 -march=native -ffp-contract=fast)
set_target_properties(kvorum_vector_peer PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

# Only for comparing with etcd: scripts/bench installs what it needs.
pkg_check_modules(gRPC IMPORTED_TARGET grpc++)
if(gRPC_FOUND)
  add_executable(kvorum_etcd_load EXCLUDE_FROM_ALL etcd_load.cc)
  target_link_libraries(kvorum_etcd_load PRIVATE kvorum_load_parts PkgConfig::gRPC)
  set_target_properties(kvorum_etcd_load PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endif()
