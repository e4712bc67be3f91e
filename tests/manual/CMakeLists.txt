file(GLOB modules CONFIGURE_DEPENDS *_test.py)
foreach(path IN LISTS modules)
  get_filename_component(module ${path} NAME_WE)
  add_test(NAME manual.${module} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${module})
  set_tests_properties(manual.${module} PROPERTIES LABELS integration TIMEOUT 300 SKIP_RETURN_CODE 77
                                                   ENVIRONMENT KVORUM_PROGRAMS=${CMAKE_BINARY_DIR})
endforeach()
