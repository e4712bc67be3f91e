set(here ${CMAKE_CURRENT_SOURCE_DIR})
set(programs $<TARGET_FILE:kvorum-server> $<TARGET_FILE:kvorum-wal>)
add_custom_target(kvorum_programs_of_promises)
add_dependencies(kvorum_programs_of_promises kvorum-server kvorum-wal kvorum-ctl kvorum-compare
                 kvorum_shifted_clock)

# The tests start the programs themselves, so CMake cannot put the emulator before them.
if(CMAKE_CROSSCOMPILING_EMULATOR)
  list(JOIN CMAKE_CROSSCOMPILING_EMULATOR "' '" emulator)
  set(programs ${CMAKE_CURRENT_BINARY_DIR}/kvorum-server ${CMAKE_CURRENT_BINARY_DIR}/kvorum-wal)
  foreach(program IN ITEMS kvorum-server kvorum-wal kvorum-ctl kvorum-compare)
    file(GENERATE OUTPUT ${program}
         CONTENT "#!/bin/sh\nexec '${emulator}' '$<TARGET_FILE:${program}>' \"$@\"\n"
         FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE)
  endforeach()
endif()

foreach(list IN ITEMS chart commands info options programs scripts)
  add_test(NAME promises.released_${list}
           COMMAND ${Python3_EXECUTABLE} ${here}/released.py check ${programs} --only ${list})
  list(APPEND tests promises.released_${list})
endforeach()

set(samples_test ${Python3_EXECUTABLE} ${here}/samples_test.py ${programs}
                 $<TARGET_FILE:kvorum_shifted_clock>)
add_test(NAME promises.every_version_has_samples COMMAND ${samples_test} newest)
list(APPEND tests promises.every_version_has_samples)

# A sanitizer's runtime has to be loaded first, and the clock of the nodes is preloaded.
if(NOT KVORUM_SANITIZE)
  file(GLOB archives CONFIGURE_DEPENDS ${here}/samples/version-*-standalone.tar.xz)
  foreach(archive IN LISTS archives)
    string(REGEX REPLACE ".*/version-([0-9]+)-.*" "\\1" version ${archive})
    add_test(NAME promises.version_${version}_opens_whole COMMAND ${samples_test} ${version})
    list(APPEND tests promises.version_${version}_opens_whole)
  endforeach()
  add_test(NAME promises.crash_during_the_raise COMMAND ${samples_test} crashes)
  list(APPEND tests promises.crash_during_the_raise)
endif()

set_tests_properties(${tests} PROPERTIES LABELS promises TIMEOUT 300)
