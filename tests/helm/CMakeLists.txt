# Debian's Python has python3-yaml. The exit status is 77 if there is no helm.
file(GLOB modules CONFIGURE_DEPENDS *_test.py)
foreach(path IN LISTS modules)
  get_filename_component(test ${path} NAME_WE)
  add_test(NAME helm_${test} COMMAND /usr/bin/python3 -B ${path})
  set_tests_properties(
    helm_${test}
    PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77 ENVIRONMENT
               "KVORUM_VERSION=${CMAKE_PROJECT_VERSION};KVORUM_PROGRAMS=${CMAKE_BINARY_DIR}")
endforeach()
