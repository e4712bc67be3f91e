# What `cmake --install` installs, and the Debian package of it: docs/operate/installation.md.
set(programs kvorum-server kvorum-wal kvorum-compare kvorum-ctl)
install(TARGETS ${programs} RUNTIME DESTINATION bin)
# The programs need the libraries of their compiler. Unless that is Debian's, they bring them along.
separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS}") # they tell clang which library to take
foreach(name IN ITEMS libstdc++.so.6 libgcc_s.so.1)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${flags} -print-file-name=${name}
                  OUTPUT_VARIABLE library OUTPUT_STRIP_TRAILING_WHITESPACE)
  file(REAL_PATH ${library} library)
  if(NOT library MATCHES "^/usr/lib(64)?/")
    install(FILES ${library} DESTINATION lib/kvorum RENAME ${name})
    # A path of the build's own would end in an empty entry, which means the working directory.
    set_target_properties(${programs} PROPERTIES BUILD_WITH_INSTALL_RPATH ON
                                                 INSTALL_RPATH $ORIGIN/../lib/kvorum)
  endif()
endforeach()
install(FILES kvorum.sysusers DESTINATION lib/sysusers.d RENAME kvorum.conf)
install(FILES ../README.md DESTINATION share/doc/kvorum)
install(DIRECTORY ../docs DESTINATION share/doc/kvorum
        FILES_MATCHING PATTERN *.md PATTERN *.svg PATTERN *.png)
install(FILES container/Containerfile container/compose.yaml container/kubernetes.yaml
        DESTINATION share/doc/kvorum/packaging/container)
# In the chart these two files are links to monitoring/.
install(DIRECTORY helm DESTINATION share/doc/kvorum/packaging PATTERN files EXCLUDE)
install(FILES ../monitoring/alerts.yml ../monitoring/grafana-dashboard.json
        DESTINATION share/doc/kvorum/packaging/helm/kvorum/files)
install(FILES ../monitoring/alerts.yml ../monitoring/grafana-dashboard.json DESTINATION share/kvorum)
install(PROGRAMS ../scripts/certificates DESTINATION share/kvorum)

# The prefix is known only then: `cmake --install --prefix` and CPack both replace it.
install(CODE "
  set(release ${PROJECT_VERSION})
  set(built_programs \"${CMAKE_BINARY_DIR}\")
  set(staging \"${CMAKE_CURRENT_BINARY_DIR}\")
  set(etc \"${CMAKE_INSTALL_SYSCONFDIR}\")")
install(SCRIPT install_generated.cmake)

set(CPACK_GENERATOR DEB)
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_PROJECT_CONFIG_FILE ${CMAKE_CURRENT_SOURCE_DIR}/debian/package.cmake)
set(CPACK_KVORUM_COMMIT_RECORD ${KVORUM_COMMIT_RECORD})
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "Redis-protocol server that keeps what it acknowledges")
include(CPack)
# Without this file there is no target package_source, which would pack build/ and data/ and name
# no commit. `git archive` makes source archives.
file(REMOVE ${CMAKE_BINARY_DIR}/CPackSourceConfig.cmake)
