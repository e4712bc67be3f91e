// docs/internals/ordering.md gives every command a place in the log's order.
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
#include "server/engine/command/command_traits.h"

namespace kvorum::server {
namespace {

class CommandPlacesTest : public testing::Test {
 protected:
  // The cells of the table's rows in this section, without its head.
  static std::vector<std::vector<std::string>> rows_of(const std::string& heading) {
    std::ifstream file(KVORUM_SOURCE_DIR "/docs/internals/ordering.md");
    std::vector<std::vector<std::string>> rows;
    bool inside = false;
    for (std::string line; std::getline(file, line);) {
      if (line.starts_with("## ")) inside = line == heading;
      if (!inside || !line.starts_with("| ") || line.starts_with("| kind ")) continue;
      std::vector<std::string>& cells = rows.emplace_back();
      for (const std::string_view cell : base::split(line, "|"))
        cells.emplace_back(cell.substr(1, cell.size() - 2));
    }
    return rows;
  }

  // "`CLIENT KILL/PAUSE`" stands for "client|kill" and "client|pause".
  static std::map<std::string, std::string> listed_kinds() {
    std::map<std::string, std::string> kinds;
    for (const std::vector<std::string>& row : rows_of("## The command table")) {
      const std::string list = base::lower(row.at(1));
      for (const std::string_view item : base::split(list, "`,")) {
        const std::vector<std::string_view> words = base::split(item, " /");
        for (size_t i = words.size() > 1 ? 1 : 0; i < words.size(); ++i) {
          const std::string name = base::concat(words[0], i > 0 ? "|" : "", i > 0 ? words[i] : "");
          EXPECT_TRUE(kinds.emplace(name, row[0]).second) << name << " is listed twice";
        }
      }
    }
    return kinds;
  }

  static std::vector<const Command*> runnable_commands() {
    std::vector<const Command*> commands;
    for (const Command* command : all_commands()) {
      if (command->handler != nullptr) commands.push_back(command);
      for (const Command& each : command->subcommands) commands.push_back(&each);
    }
    return commands;
  }

  static bool has_kind_by_its_row(const Command& command) {
    using namespace command_flag;
    return (command.flags & (kWrite | kScript | kReadOnly | kKeyspaceWide)) != 0 ||
           command.name.ends_with("|help");
  }
};

TEST_F(CommandPlacesTest, EveryCommandHasOneKind) {
  std::map<std::string, std::string> kinds = listed_kinds();
  for (const Command* command : runnable_commands()) {
    const bool listed = kinds.erase(std::string(command->name)) == 1;
    EXPECT_NE(listed, has_kind_by_its_row(*command))
        << command->name << (listed ? " need not be listed" : " has no place");
  }
  EXPECT_THAT(kinds, testing::IsEmpty()) << "these are no commands";
}

TEST_F(CommandPlacesTest, EveryKindHasAPlaceAtTheLeaderAndAtAFollower) {
  std::set<std::string> placed;
  for (const std::vector<std::string>& row : rows_of("## Kinds of commands")) {
    ASSERT_EQ(row.size(), 3u);
    placed.insert(row[0]);
  }
  for (const auto& [name, kind] : listed_kinds()) EXPECT_TRUE(placed.contains(kind)) << name;
}

TEST_F(CommandPlacesTest, TheFlagsThatRouteACommandAgreeWithItsKind) {
  using namespace command_flag;
  std::map<std::string, std::string> kinds = listed_kinds();
  for (const Command* command : runnable_commands()) {
    const std::string& kind = kinds[std::string(command->name)];
    SCOPED_TRACE(command->name);
    EXPECT_EQ((command->flags & kCatchesUp) != 0, kind == "subscription" || kind == "time");
    EXPECT_EQ((command->flags & kWatches) != 0, kind == "watch");
    EXPECT_EQ(publishes(*command), kind == "message");
    EXPECT_TRUE(!waits_for_followers(*command) || kind == "wait");
  }
}

}  // namespace
}  // namespace kvorum::server
