kvorum_library(kvorum_comparison kvorum_base kvorum_resp absl::status absl::statusor absl::strings
               CLI11::CLI11 OpenSSL::SSL)
kvorum_program(kvorum-compare main.cc kvorum_comparison)
