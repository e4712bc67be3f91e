kvorum_test(json_test unit kvorum_json nlohmann_json::nlohmann_json)
