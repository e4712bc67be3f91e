# CPack runs this on the installed files, before it packs them: what Debian's policy asks for.
set(root "${CPACK_TEMPORARY_DIRECTORY}")
set(documents "${root}/usr/share/doc/kvorum")

configure_file("${CMAKE_CURRENT_LIST_DIR}/copyright" "${documents}/copyright" COPYONLY)
configure_file("${CMAKE_CURRENT_LIST_DIR}/changelog.in" "${documents}/changelog" @ONLY)
configure_file("${CMAKE_CURRENT_LIST_DIR}/lintian-overrides"
               "${root}/usr/share/lintian/overrides/kvorum" COPYONLY)
execute_process(COMMAND gzip -9n changelog ../../man/man1/kvorum-server.1
                        ../../man/man1/kvorum-wal.1 ../../man/man1/kvorum-compare.1
                        ../../man/man1/kvorum-ctl.1
                WORKING_DIRECTORY "${documents}" COMMAND_ERROR_IS_FATAL ANY)

# CPack fails to split the symbols off a file that has no build id, such as conda-forge's libraries.
file(GLOB compiler_libraries "${root}/usr/lib/kvorum/*")
foreach(library IN LISTS compiler_libraries)
  execute_process(COMMAND strip "${library}" COMMAND_ERROR_IS_FATAL ANY)
endforeach()

# Copies, for the chmod below. CPack's option for strict modes would make `triggers` executable.
set(control "${CPACK_TOPLEVEL_DIRECTORY}/control-files")
foreach(name IN ITEMS conffiles postinst prerm postrm triggers)
  file(COPY "${CMAKE_CURRENT_LIST_DIR}/${name}" DESTINATION "${control}")
  list(APPEND CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA "${control}/${name}")
endforeach()

# Whatever the builder's umask is. postinst opens /etc/kvorum to the server.
execute_process(COMMAND chmod -R u=rwX,go=rX "${root}" "${control}" COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND chmod -R o= "${root}/etc/kvorum" COMMAND_ERROR_IS_FATAL ANY)
