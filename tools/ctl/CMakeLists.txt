kvorum_library(kvorum_control kvorum_tool_client kvorum_shard_data absl::statusor absl::strings)
kvorum_program(kvorum-ctl main.cc kvorum_control)
