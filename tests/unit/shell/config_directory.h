// A directory of configuration files, and a start with them.
#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "server/shell/config/command_line.h"

namespace kvorum::server {

// The working directory is a new one while a test runs.
class ConfigDirectory : public testing::Test {
 protected:
  void SetUp() override {
    root = testing::TempDir() + "/config[XXXXXX";  // its name is no pattern
    ASSERT_NE(mkdtemp(root.data()), nullptr);
    root = std::filesystem::canonical(root).string();
    std::filesystem::current_path(root);
  }
  void TearDown() override {
    std::filesystem::current_path(before_);
    std::filesystem::remove_all(root);
  }

  static void put(const std::string& name, std::string_view text) {
    std::ofstream(name, std::ios::binary) << text;
  }
  static std::string text_in(const std::string& name) {
    std::ostringstream text;
    text << std::ifstream(name, std::ios::binary).rdbuf();
    return text.str();
  }

  // Reads the options anew. Returns the error, or "".
  std::string start(const std::vector<std::string_view>& arguments) {
    options = {};
    const auto result = read_command_line(arguments, options, SystemConfigFiles());
    command_line = result.value_or(CommandLine());
    return std::string(result.status().message());
  }
  std::string start_with(std::string_view text) {
    put("r.conf", text);
    return start({"r.conf"});
  }
  [[nodiscard]] std::string value(std::string_view name) const {
    return options.get(*OptionTable::find(name));
  }

  std::string root;
  OptionTable options;
  CommandLine command_line;

 private:
  std::filesystem::path before_ = std::filesystem::current_path();
};

}  // namespace kvorum::server
