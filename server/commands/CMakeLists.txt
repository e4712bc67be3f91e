# The table has the commands that live in the cluster, too, so it links that.
kvorum_library(kvorum_commands kvorum_migration kvorum_shards kvorum_archiver kvorum_lua
               PkgConfig::nettle)
