// A node that is tested by lines of commands with their replies.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {

class ScriptedFixture : public NodeFixture {
 protected:
  // Splits the command at blanks.
  std::string ask(std::string_view command) {
    const auto words = base::split(command, " ");
    return shown(run(std::vector<std::string>(words.begin(), words.end())));
  }
  // The reply's lines are joined by blanks, without the lengths of bulk strings.
  static std::string shown(std::string_view reply) {
    std::string text;
    for (const std::string_view line : base::split(reply, "\r\n")) {
      if (line[0] == '$' && line != "$-1") continue;
      text += base::concat(text.empty() ? "" : " ", line == "$-1" ? "nil" : line);
    }
    return text;
  }

  // A line that begins with "..." continues the one before it.
  static std::vector<std::string> lines_of(std::string_view script) {
    std::vector<std::string> lines;
    for (const std::string_view line : base::split(script, "\n")) {
      if (line.starts_with("... ")) {
        lines.back() += line.substr(3);
      } else {
        lines.emplace_back(line);
      }
    }
    return lines;
  }
  // Each line is "command -> reply".
  void check(std::string_view script) {
    for (const std::string_view line : lines_of(script)) {
      const size_t arrow = line.find(" -> ");
      EXPECT_EQ(ask(line.substr(0, arrow)), line.substr(arrow + 4)) << line;
    }
  }
};

}  // namespace kvorum::server
