// A node that is tested by lines of commands with their replies.
#pragma once

#include <string>
#include <string_view>

#include "base/text.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {

class ScriptedFixture : public NodeFixture {
 protected:
  // Splits the command at blanks. The reply's lines are joined by blanks, without the lengths of
  // bulk strings.
  std::string ask(std::string_view command) {
    const auto words = base::split(command, " ");
    const std::string reply = run(std::vector<std::string>(words.begin(), words.end()));
    std::string shown;
    for (const std::string_view line : base::split(reply, "\r\n")) {
      if (line[0] == '$' && line != "$-1") continue;
      shown += base::concat(shown.empty() ? "" : " ", line == "$-1" ? "nil" : line);
    }
    return shown;
  }

  // Each line is "command -> reply".
  void check(std::string_view script) {
    for (const std::string_view line : base::split(script, "\n")) {
      const size_t arrow = line.find(" -> ");
      EXPECT_EQ(ask(line.substr(0, arrow)), line.substr(arrow + 4)) << line;
    }
  }
};

}  // namespace kvorum::server
