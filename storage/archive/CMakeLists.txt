kvorum_compile_quickly(-Og)
kvorum_library(kvorum_archive kvorum_snapshot)
