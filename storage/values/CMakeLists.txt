kvorum_library(kvorum_values kvorum_disk kvorum_types PkgConfig::libxxhash)
