# Sessions, gates, dispatch, log, persistence. It links neither the cluster nor the commands, which
# are built on it and given to it when it starts (NodeParts).
kvorum_library(
  kvorum_engine
  kvorum_resp
  kvorum_storage
  kvorum_archive
  kvorum_search
  kvorum_replication
  absl::flat_hash_map
  absl::flat_hash_set
  absl::btree
  absl::function_ref
  absl::inlined_vector
  absl::span
  absl::status
  absl::statusor
  absl::strings
  PkgConfig::nettle)
