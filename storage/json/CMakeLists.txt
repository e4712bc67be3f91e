kvorum_library(kvorum_json kvorum_base absl::flat_hash_map absl::function_ref absl::hash
               absl::inlined_vector absl::node_hash_map absl::status absl::statusor)
target_link_libraries(kvorum_json PRIVATE PkgConfig::libcbor PkgConfig::re2 simdjson::simdjson)
