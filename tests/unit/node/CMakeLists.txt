kvorum_reads_source(commands_document_test.cc configuration_doc_test.cc golden_file.cc)
kvorum_test(node_test unit kvorum_commands kvorum_restore kvorum_test_support)
kvorum_precompile(node_test ${CMAKE_SOURCE_DIR}/server/engine/node.h)
