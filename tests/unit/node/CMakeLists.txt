kvorum_reads_source(commands/commands_document_test.cc options/configuration_doc_test.cc
                    golden_file.cc)
kvorum_test(node_test unit kvorum_commands kvorum_restore kvorum_test_support)
