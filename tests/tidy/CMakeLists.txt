set(tidy ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tidy.py)
execute_process(
  COMMAND ${tidy} --list
  OUTPUT_VARIABLE rules
  OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
string(REPLACE "\n" ";" rules "${rules}")
foreach(rule IN LISTS rules)
  add_test(NAME tidy.${rule} COMMAND ${tidy} --root ${CMAKE_SOURCE_DIR} ${rule})
  list(APPEND tests tidy.${rule})
endforeach()

add_test(NAME tidy.planted_violations_are_found
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tidy_test.py)
list(APPEND tests tidy.planted_violations_are_found)

foreach(module IN ITEMS test_script_test build_progress_test)
  string(REGEX REPLACE "_test$" "" name ${module})
  add_test(NAME tidy.${name} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${module}.py)
  list(APPEND tests tidy.${name})
endforeach()

# No other test starts these, and they import modules of other folders.
foreach(script IN ITEMS bench redis-suite)
  add_test(NAME tidy.${script}_starts COMMAND ${CMAKE_SOURCE_DIR}/scripts/${script} --help)
  list(APPEND tests tidy.${script}_starts)
endforeach()
set_tests_properties(${tests} PROPERTIES LABELS tidy TIMEOUT 300)
# Each version of clang-format writes some lines differently. Like the linters, it is Debian 12's.
set_tests_properties(tidy.formatting PROPERTIES LABELS lint)

foreach(linter IN ITEMS clang-tidy shellcheck flake8 mypy)
  add_test(NAME lint.${linter} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/lint.py
                                       --build ${CMAKE_BINARY_DIR} ${linter})
  list(APPEND linters lint.${linter})
endforeach()
add_test(NAME lint.planted_findings_are_found COMMAND ${Python3_EXECUTABLE}
                                                      ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py)
set_tests_properties(${linters} lint.planted_findings_are_found PROPERTIES LABELS lint TIMEOUT 1800)
# With an empty cache it is the longest test of all, so it starts first.
set_tests_properties(lint.clang-tidy PROPERTIES COST 1000)
