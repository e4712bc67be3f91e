// docs/reference/commands.md says what the command table says.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string>

#include "base/text.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using Names = std::set<std::string>;
using Summaries = std::map<std::string, std::string>;

std::string read_document() {
  std::ifstream file(KVORUM_SOURCE_DIR "/docs/reference/commands.md");
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

// Parses "| `CONFIG GET` | Options that … | …" of the supported part: "config|get", and the second
// column.
Summaries supported(const std::string& document) {
  Summaries summaries;
  const size_t first = document.find("\n## Supported");
  const size_t end = document.find("\n## Not yet supported");
  std::istringstream lines(document.substr(first, end - first));
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with("| `")) continue;
    std::string name = base::lower(line.substr(3, line.find('`', 3) - 3));
    if (const size_t blank = name.find(' '); blank != std::string::npos) name[blank] = '|';
    const size_t begin = line.find(" | ") + 3;
    const std::string summary = line.substr(begin, line.find(" |", begin) - begin);
    EXPECT_TRUE(summaries.emplace(name, summary).second) << name << " is listed twice";
  }
  return summaries;
}

// All names in backquotes and capitals after the heading "Not yet supported".
Names missing_names(const std::string& document) {
  Names names;
  std::string part = document.substr(document.find("\n## Not yet supported"));
  part.erase(0, part.find("\n### "));
  for (size_t at = part.find('`'); at != std::string::npos;) {
    const size_t end = part.find('`', at + 1);
    std::string name = base::lower(part.substr(at + 1, end - at - 1));
    if (const size_t blank = name.find(' '); blank != std::string::npos) name[blank] = '|';
    names.insert(name);
    at = part.find('`', end + 1);
  }
  return names;
}

Summaries table() {
  Summaries summaries;
  for (const Command* command : all_commands()) {
    summaries.emplace(command->name, command->summary);
    for (const Command& each : command->subcommands) summaries.emplace(each.name, each.summary);
  }
  return summaries;
}

TEST(CommandsDocument, ListsEveryCommandOfTheTableWithItsSummaryAndNoOther) {
  EXPECT_EQ(supported(read_document()), table());
}

TEST(CommandsDocument, ListsNoSupportedCommandAsMissing) {
  const Summaries there = table();
  const Names missing = missing_names(read_document());
  EXPECT_TRUE(missing.contains("sentinel|monitor"));
  EXPECT_TRUE(missing.contains("module|load"));
  for (const std::string& name : missing) EXPECT_FALSE(there.contains(name)) << name;
}

}  // namespace
}  // namespace kvorum::server
