# CPack reads this at each run, so the package is named after the commit that was built last.
include("${CPACK_KVORUM_COMMIT_RECORD}")

# RELEASE+TIME.COMMIT. A later commit sorts higher by its time, which shallow clones and archives
# know too. Changed or unknown source gets the present time.
if(commit_time)
  set(ENV{SOURCE_DATE_EPOCH} ${commit_time})
endif()
string(TIMESTAMP time "%Y%m%d%H%M%S" UTC)
string(TIMESTAMP CPACK_KVORUM_DATE "%a, %d %b %Y %H:%M:%S +0000" UTC)
string(REPLACE "-" "." CPACK_DEBIAN_PACKAGE_VERSION "${CPACK_PACKAGE_VERSION}+${time}.${commit}")
set(CPACK_KVORUM_COMMIT ${commit})

# Whoever builds the package answers for it. These are the variables of Debian's own tools.
set(CPACK_DEBIAN_PACKAGE_MAINTAINER "Local build <root@localhost>")
if(NOT "$ENV{DEBFULLNAME}" STREQUAL "" AND NOT "$ENV{DEBEMAIL}" STREQUAL "")
  set(CPACK_DEBIAN_PACKAGE_MAINTAINER "$ENV{DEBFULLNAME} <$ENV{DEBEMAIL}>")
endif()

# Without it, CPack would make a package that depends on no library.
find_program(shlibdeps dpkg-shlibdeps)
if(NOT shlibdeps)
  message(FATAL_ERROR "dpkg-shlibdeps is missing: scripts/install-dependencies package")
endif()
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS adduser)
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS logrotate)
set(CPACK_DEBIAN_PACKAGE_SUGGESTS "openssl, rclone, redis-tools")

set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION database)
set(CPACK_DEBIAN_PACKAGE_DESCRIPTION [[
kvorum answers a write when it is on the disks of a majority of its nodes.
If the leader dies, another node takes over, and no acknowledged write is
lost. Clients and tools for Redis work with it, and can ask any node.

This package has the server, its systemd unit, kvorum-wal, which verifies,
restores and imports data, kvorum-compare, which compares a running Redis
with the kvorum that follows it, and kvorum-ctl, which checks a cluster and
changes its members.]])
# Strips the programs, and puts their symbols into kvorum-dbgsym_*.ddeb.
set(CPACK_DEBIAN_DEBUGINFO_PACKAGE ON)
set(CPACK_PRE_BUILD_SCRIPTS "${CMAKE_CURRENT_LIST_DIR}/follow_policy.cmake")
