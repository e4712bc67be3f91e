kvorum_test(lua_test unit kvorum_lua)
kvorum_reads_source(compatibility_test.cc)
