kvorum_compile_quickly(-Og log_object.cc)  # which handles every record
kvorum_library(kvorum_archive kvorum_snapshot)
