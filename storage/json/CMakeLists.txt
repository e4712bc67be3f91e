kvorum_library(kvorum_json kvorum_base absl::flat_hash_map absl::status absl::statusor)
target_link_libraries(kvorum_json PRIVATE PkgConfig::libcbor simdjson::simdjson)
