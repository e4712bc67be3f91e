kvorum_library(kvorum_types kvorum_rdb kvorum_json)
# The libraries below declare the table of types, and this one defines it.
set_property(TARGET kvorum_types PROPERTY LINK_INTERFACE_MULTIPLICITY 4)
