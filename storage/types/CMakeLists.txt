kvorum_library(kvorum_types kvorum_rdb kvorum_json)
target_link_libraries(kvorum_types PRIVATE absl::btree kvorum_search)
# The libraries below declare the table of types, and this one defines it.
set_property(TARGET kvorum_types PROPERTY LINK_INTERFACE_MULTIPLICITY 4)
