#include "tools/help.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/text.h"
#include "tools/arguments.h"

namespace kvorum::tools {
namespace {

TEST(HelpTest, EachCommandHasItsOwnWithAValidExample) {
  const std::vector<std::string> commands = {"dump",    "verify", "stats",  "diff",
                                             "restore", "import", "export", "recover"};
  for (const std::string& command : commands) {
    const std::string text = help_text(parse_arguments({command, "--help"})->command);
    for (const std::string& other : commands) {
      EXPECT_EQ(text.find("kvorum-wal " + other) != std::string::npos, other == command) << text;
    }
    constexpr std::string_view kBefore = "Example:\n  kvorum-wal ";
    const size_t begin = text.find(kBefore) + kBefore.size();
    const std::string example = text.substr(begin, text.find('\n', begin) - begin);
    const auto words = base::split(example, " ");
    EXPECT_TRUE(parse_arguments({words.begin(), words.end()}).ok()) << example;
    EXPECT_THAT(help_text(""), testing::HasSubstr(example));
  }
}

TEST(HelpTest, FitsEightyColumns) {
  const std::string text = help_text("");
  for (const std::string_view line : base::split(text, "\n")) EXPECT_LE(line.size(), 80U) << line;
}

}  // namespace
}  // namespace kvorum::tools
