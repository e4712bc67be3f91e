#include "server/shell/logging/logging.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "base/check.h"

namespace kvorum::server {
namespace {

TEST(LoggingTest, ControlBytesAreEscaped) {
  EXPECT_EQ(printable("a\r\nb\x1b[31m\x7f"), "a\\x0d\\x0ab\\x1b[31m\\x7f");
}

TEST(LoggingTest, PlainTextAndUtf8Stay) { EXPECT_EQ(printable("grün 100 %"), "grün 100 %"); }

TEST(LoggingTest, AnOverlongMessageIsCut) {
  EXPECT_LT(printable(std::string(100'000, 'x')).size(), 1100u);
}

TEST(LoggingTest, AFileThatCannotBeOpenedIsAnError) {
  Options options;
  options.log_file = "/dev/null/kvorum.log";
  EXPECT_FALSE(open_log(options).ok());
}

TEST(LoggingDeathTest, WhatWasLoggedBeforeAFailedCheckIsWritten) {
  const std::string file = testing::TempDir() + "kvorum-last-words.log";
  std::filesystem::remove(file);
  Options options;
  options.log_file = file;
  EXPECT_DEATH(
      {
        EXPECT_TRUE(open_log(options).ok());
        for (int i = 0; i < 1000; ++i) write_log(LogLevel::kInfo, "last words");
        CHECK(false);
      },
      "CHECK failed");
  std::ifstream log(file);
  int lines = 0;
  for (std::string line; std::getline(log, line);) ++lines;
  EXPECT_EQ(lines, 1000);
  std::filesystem::remove(file);
}

}  // namespace
}  // namespace kvorum::server
