kvorum_compile_quickly(-Og)
kvorum_library(kvorum_restore kvorum_archive)
