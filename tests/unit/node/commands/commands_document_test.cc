// docs/reference/commands.md says what the command table says.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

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

// "CONFIG GET" becomes "config|get".
std::string name_in_table(const std::string& shown) {
  std::string name = base::lower(shown);
  if (const size_t blank = name.find(' '); blank != std::string::npos) name[blank] = '|';
  return name;
}

// The names in a line such as "`GET` `CONFIG GET`". A line with any other text has none.
std::vector<std::string> listed_names(const std::string& line) {
  std::vector<std::string> names;
  for (size_t at = 0; at < line.size();) {
    const size_t end = line.find('`', at + 1);
    if (line[at] != '`' || end == std::string::npos) return {};
    if (end + 1 < line.size() && line[end + 1] != ' ') return {};
    names.push_back(name_in_table(line.substr(at + 1, end - at - 1)));
    at = end + 2;
  }
  return names;
}

// The commands of the supported part. Each is in a list of names, or has a row such as
// "| `MEMBER LIST` | Role, state … |", which also gives its summary.
struct Supported {
  Names names;
  Summaries summaries;
};

Supported supported(const std::string& document) {
  Supported found;
  const size_t first = document.find("\n## Supported");
  const size_t end = document.find("\n## Not yet supported");
  std::istringstream lines(document.substr(first, end - first));
  for (std::string line; std::getline(lines, line);) {
    std::vector<std::string> names = listed_names(line);
    if (line.starts_with("| `")) {
      names.push_back(name_in_table(line.substr(3, line.find('`', 3) - 3)));
      const size_t begin = line.find(" | ") + 3;
      found.summaries[names.back()] = line.substr(begin, line.find(" |", begin) - begin);
    }
    for (const std::string& name : names)
      EXPECT_TRUE(found.names.insert(name).second) << name << " is listed twice";
  }
  return found;
}

// All names in backquotes and capitals after the heading "Not yet supported".
Names missing_names(const std::string& document) {
  Names names;
  std::string part = document.substr(document.find("\n## Not yet supported"));
  part.erase(0, part.find("\n### "));
  for (size_t at = part.find('`'); at != std::string::npos;) {
    const size_t end = part.find('`', at + 1);
    names.insert(name_in_table(part.substr(at + 1, end - at - 1)));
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

TEST(CommandsDocument, ListsEveryCommandOfTheTableAndNoOther) {
  Names names;
  for (const auto& [name, summary] : table()) names.insert(name);
  EXPECT_EQ(supported(read_document()).names, names);
}

TEST(CommandsDocument, EachRowHasTheSummaryOfTheTable) {
  Summaries there = table();
  const Summaries rows = supported(read_document()).summaries;
  EXPECT_TRUE(rows.contains("member|list"));
  for (const auto& [name, summary] : rows) EXPECT_EQ(summary, there[name]) << name;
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
