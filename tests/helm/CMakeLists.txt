# Debian's Python has python3-yaml. The exit status is 77 if there is no helm.
add_test(NAME helm_chart_test COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/chart_test.py)
set_tests_properties(
  helm_chart_test PROPERTIES LABELS integration TIMEOUT 300 SKIP_RETURN_CODE 77 ENVIRONMENT
                             KVORUM_VERSION=${CMAKE_PROJECT_VERSION})

add_test(NAME helm_hooks_test COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/hooks_test.py)
set_tests_properties(
  helm_hooks_test PROPERTIES LABELS integration TIMEOUT 300 SKIP_RETURN_CODE 77 ENVIRONMENT
                             KVORUM_PROGRAMS=${CMAKE_BINARY_DIR})
