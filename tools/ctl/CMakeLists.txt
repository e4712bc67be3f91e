kvorum_library(kvorum_control kvorum_tool_client absl::statusor absl::strings)
kvorum_program(kvorum-ctl main.cc kvorum_control)
