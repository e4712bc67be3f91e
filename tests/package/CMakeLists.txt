# The rest of this folder needs root and minutes: scripts/test --only package.
add_test(NAME install_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/install_test.py
                                   ${CMAKE_BINARY_DIR} ${CMAKE_PROJECT_VERSION})
set_tests_properties(install_test PROPERTIES LABELS integration TIMEOUT 300)
