kvorum_library(kvorum_comparison kvorum_json kvorum_tool_client absl::statusor absl::strings)
kvorum_program(kvorum-compare main.cc kvorum_comparison)
