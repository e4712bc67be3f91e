# Debian's Python has python3-yaml. The exit status is 77 if there is no helm.
foreach(test IN ITEMS chart_test hooks_test lookups_test rollbacks_test)
  add_test(NAME helm_${test} COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}.py)
  set_tests_properties(
    helm_${test}
    PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77 ENVIRONMENT
               "KVORUM_VERSION=${CMAKE_PROJECT_VERSION};KVORUM_PROGRAMS=${CMAKE_BINARY_DIR}")
endforeach()
