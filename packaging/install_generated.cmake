# Part of `cmake --install`: the files that depend on the prefix, or on what the programs print.
# CMakeLists.txt sets release, built_programs, staging and etc.
cmake_policy(VERSION 3.25)
include("${CMAKE_CURRENT_LIST_DIR}/man/from_help.cmake")

cmake_path(ABSOLUTE_PATH CMAKE_INSTALL_PREFIX NORMALIZE OUTPUT_VARIABLE prefix)
string(REGEX REPLACE "/$" "" prefix "${prefix}")
if(etc STREQUAL "" AND prefix MATCHES "^(/usr|/usr/local)?$")
  set(etc /etc) # logrotate does not read /usr/local/etc
elseif(etc STREQUAL "")
  set(etc "${prefix}/etc")
elseif(NOT IS_ABSOLUTE "${etc}")
  set(etc "${prefix}/${etc}")
endif()

# A directory for each destination, so that two installations from one build can run at once.
string(MD5 destination "$ENV{DESTDIR}${prefix}")
set(staging "${staging}/${destination}")

# file(INSTALL) compares only times, to the second, so it would keep a file that is about as old.
macro(install_configured template name directory)
  configure_file("${CMAKE_CURRENT_LIST_DIR}/${template}" "${staging}/${name}" @ONLY)
  file(REMOVE "$ENV{DESTDIR}${directory}/${name}")
  file(INSTALL "${staging}/${name}" DESTINATION "${directory}" TYPE FILE ${ARGN})
endmacro()

# What an operator may have edited stays, and is not in install_manifest.txt.
macro(install_if_missing template name directory)
  if(EXISTS "$ENV{DESTDIR}${directory}/${name}" OR IS_SYMLINK "$ENV{DESTDIR}${directory}/${name}")
    message(STATUS "Keeping: $ENV{DESTDIR}${directory}/${name}")
  else()
    install_configured(${template} ${name} "${directory}" ${ARGN})
    list(POP_BACK CMAKE_INSTALL_MANIFEST_FILES)
  endif()
endmacro()

server_help_as_roff("${built_programs}/kvorum-server" usage description options)
install_configured(man/kvorum-server.1.in kvorum-server.1 "${prefix}/share/man/man1")
foreach(tool IN ITEMS kvorum-wal kvorum-compare kvorum-ctl)
  tool_help_as_roff("${built_programs}/${tool}" usage description)
  install_configured(man/${tool}.1.in ${tool}.1 "${prefix}/share/man/man1")
endforeach()

install_configured(kvorum.service.in kvorum.service "${prefix}/lib/systemd/system")
install_if_missing(kvorum.toml.in kvorum.toml "${etc}/kvorum" PERMISSIONS OWNER_READ OWNER_WRITE
                   GROUP_READ)
install_if_missing(kvorum.logrotate kvorum "${etc}/logrotate.d")
if(NOT EXISTS "$ENV{DESTDIR}${etc}/kvorum/tls")
  file(MAKE_DIRECTORY "$ENV{DESTDIR}${etc}/kvorum/tls")
  file(CHMOD "$ENV{DESTDIR}${etc}/kvorum/tls" PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE
       GROUP_READ GROUP_EXECUTE)
endif()
file(REMOVE_RECURSE "${staging}")
