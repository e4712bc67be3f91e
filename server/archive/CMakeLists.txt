kvorum_compile_quickly(-Og log_uploader.cc)  # which handles every record
kvorum_library(kvorum_archiver kvorum_engine kvorum_archive)
