kvorum_library(kvorum_regions kvorum_links PkgConfig::nettle)
