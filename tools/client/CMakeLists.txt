kvorum_library(kvorum_tool_client kvorum_base kvorum_resp absl::status CLI11::CLI11 OpenSSL::SSL)
