kvorum_library(kvorum_search kvorum_keyspace kvorum_json absl::btree absl::flat_hash_map
               absl::flat_hash_set absl::int128 absl::status absl::statusor)
target_link_libraries(kvorum_search PRIVATE PkgConfig::libutf8proc ${KVORUM_STEMMER} taocpp::pegtl)
