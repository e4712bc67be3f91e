kvorum_library(kvorum_test_support kvorum_storage OpenSSL::SSL)
