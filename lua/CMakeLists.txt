kvorum_library(kvorum_lua kvorum_base ${KVORUM_LUA_CJSON} PkgConfig::luajit)
