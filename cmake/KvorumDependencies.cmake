# Debian packages only; scripts/install-dependencies lists them.
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
find_package(absl REQUIRED)
find_package(tomlplusplus REQUIRED)
pkg_check_modules(libuv REQUIRED IMPORTED_TARGET libuv)
pkg_check_modules(libisal REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(libxxhash REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(jemalloc REQUIRED IMPORTED_TARGET jemalloc)
pkg_check_modules(nettle REQUIRED IMPORTED_TARGET nettle)
pkg_check_modules(luajit REQUIRED IMPORTED_TARGET luajit)
# Not by pkg-config, which would add a second Lua to the program.
find_library(KVORUM_LUA_CJSON lua5.1-cjson REQUIRED)
