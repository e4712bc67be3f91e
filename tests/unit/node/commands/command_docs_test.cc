#include "server/commands/command_docs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using testing::ElementsAre;
using testing::SizeIs;

ArgumentDocumentation parse_one(std::string_view text) {
  const auto arguments = parse_argument_documentation(text);
  EXPECT_TRUE(arguments.ok()) << arguments.status();
  EXPECT_THAT(*arguments, SizeIs(1));
  return arguments->front();
}

void for_each_row(const std::function<void(const Command&)>& visit) {
  for (const Command* command : all_commands()) {
    visit(*command);
    for (const Command& subcommand : command->subcommands) visit(subcommand);
  }
}

TEST(ArgumentDocumentation, TheTypeFollowsFromTokenAndName) {
  EXPECT_EQ(parse_one("value").type, "string");
  EXPECT_EQ(parse_one("key*").type, "key");
  EXPECT_EQ(parse_one("source<key>").type, "key");
  EXPECT_EQ(parse_one("equal='='").type, "pure-token");
  EXPECT_EQ(parse_one("count<integer>=COUNT").type, "integer");
}

TEST(ArgumentDocumentation, AWordInCapitalsIsAPureToken) {
  const ArgumentDocumentation argument = parse_one("KEEPTTL?");
  EXPECT_EQ(argument.name, "keepttl");
  EXPECT_EQ(argument.token, "KEEPTTL");
  EXPECT_EQ(argument.type, "pure-token");
  EXPECT_TRUE(argument.optional);
  EXPECT_FALSE(argument.multiple);
}

TEST(ArgumentDocumentation, GroupsNest) {
  const ArgumentDocumentation argument =
      parse_one("range(limit{offset<integer> count<integer>}=LIMIT|ALL)?");
  EXPECT_EQ(argument.type, "oneof");
  ASSERT_THAT(argument.arguments, SizeIs(2));
  EXPECT_EQ(argument.arguments[0].type, "block");
  EXPECT_EQ(argument.arguments[0].token, "LIMIT");
  ASSERT_THAT(argument.arguments[0].arguments, SizeIs(2));
  EXPECT_EQ(argument.arguments[0].arguments[1].name, "count");
  EXPECT_EQ(argument.arguments[1].name, "all");
}

TEST(ArgumentDocumentation, APlusMeansTheTokenEachTime) {
  const ArgumentDocumentation argument = parse_one("pattern<pattern>=GET?+");
  EXPECT_TRUE(argument.multiple);
  EXPECT_TRUE(argument.multiple_token);
}

TEST(ArgumentDocumentation, InvalidSyntaxIsRefused) {
  for (const std::string_view text : {" ", "a ", "a  b", "a(", "a(b", "a{b|c}", "a<int>", "a<",
                                      "a=", "a='b", "a#0", "a@1.0.0", "?"}) {
    EXPECT_FALSE(parse_argument_documentation(text).ok()) << text;
  }
}

TEST(ArgumentDocumentation, TheSyntaxIsWhatAReaderTypes) {
  const auto syntax = [](std::string_view text) {
    return argument_syntax(*parse_argument_documentation(text));
  };
  EXPECT_EQ(syntax(""), "");
  EXPECT_EQ(syntax("key* NX?"), "key [key ...] [NX]");
  EXPECT_EQ(syntax("mode(YES|NO)"), "(YES|NO)");
  EXPECT_EQ(syntax("kind(NORMAL|PUBSUB)=TYPE?"), "[TYPE (NORMAL|PUBSUB)]");
  EXPECT_EQ(syntax("expiry(seconds<integer>=EX|KEEPTTL)?"), "[EX seconds|KEEPTTL]");
  EXPECT_EQ(syntax("prefix<string>=PREFIX?+"), "[PREFIX prefix [PREFIX prefix ...]]");
  EXPECT_EQ(syntax("pair{key value}*"), "key value [key value ...]");
  EXPECT_EQ(syntax("filter(id<integer>=ID?|kind(NORMAL|PUBSUB)=TYPE?)*"),
            "(ID id|TYPE (NORMAL|PUBSUB)) [...]");
}

TEST(CommandTable, TheArgumentsOfEveryRowParse) {
  for_each_row([](const Command& row) {
    const auto arguments = parse_argument_documentation(row.arguments);
    EXPECT_TRUE(arguments.ok()) << row.name << ": " << arguments.status();
  });
}

TEST(CommandTable, EveryRowIsComplete) {
  for_each_row([](const Command& row) {
    EXPECT_NE(row.arity, 0) << row.name;
    EXPECT_FALSE(row.group.empty()) << row.name;
    EXPECT_FALSE(row.since.empty()) << row.name;
    EXPECT_FALSE(row.summary.empty()) << row.name;
    EXPECT_TRUE(row.handler != nullptr || !row.subcommands.empty()) << row.name;
  });
}

TEST(CommandTable, SubcommandsAreNamedAfterTheirContainer) {
  for (const Command* command : all_commands()) {
    for (const Command& subcommand : command->subcommands) {
      EXPECT_TRUE(subcommand.name.starts_with(std::string(command->name) + '|')) << subcommand.name;
    }
  }
}

TEST(CommandTable, RowsWithKeysSayWhatHappensToThem) {
  for_each_row([](const Command& row) {
    const bool has_keys =
        row.keys.first != 0 || row.keys.counted_by != 0 || row.keys.streams_from != 0;
    EXPECT_EQ(has_keys, !row.keys.access.empty()) << row.name;
  });
}

TEST(KeySpecs, AnAccessIsForOneKeyAndTheLastForAllOthers) {
  const auto specs = key_specs(keys_at(1, -1, 1, "OW update;RO access"));
  ASSERT_THAT(specs, SizeIs(2));
  EXPECT_THAT(specs[0].flags, ElementsAre("OW", "update"));
  EXPECT_EQ(specs[0].first, 1);
  EXPECT_EQ(specs[0].last, 0);
  EXPECT_THAT(specs[1].flags, ElementsAre("RO", "access"));
  EXPECT_EQ(specs[1].first, 2);
  EXPECT_EQ(specs[1].last, -1);
}

TEST(KeySpecs, TheLastAccessIsForKeysThatAreCounted) {
  const auto specs = key_specs(key_and_counted_keys("OW update;RO access"));
  ASSERT_THAT(specs, SizeIs(2));
  EXPECT_FALSE(specs[0].counted);
  EXPECT_EQ(specs[0].last, 0);
  EXPECT_TRUE(specs[1].counted);
  EXPECT_EQ(specs[1].first, 2);
  EXPECT_THAT(specs[1].flags, ElementsAre("RO", "access"));
}

TEST(Categories, FollowFromFlagsAndGroup) {
  const auto of = [](std::string_view name) { return categories(*find_full_command(name)); };
  EXPECT_THAT(of("get"), ElementsAre("read", "string", "fast"));
  EXPECT_THAT(of("config|set"), ElementsAre("admin", "slow", "dangerous"));
  EXPECT_THAT(of("client"), ElementsAre("slow"));
  EXPECT_THAT(of("keys"), ElementsAre("keyspace", "read", "slow", "dangerous"));
}

TEST(Categories, AGroupThatIsNoCategoryGivesNone) {
  const Command& time = *find_full_command("time");
  EXPECT_TRUE(has_category(time, "FAST"));
  EXPECT_FALSE(has_category(time, "server"));
}

TEST(CommandLookup, FindsSubcommandsByTheirFullName) {
  ASSERT_NE(find_full_command("Config|GET"), nullptr);
  EXPECT_EQ(find_full_command("Config|GET")->name, "config|get");
  EXPECT_EQ(find_full_command("get")->name, "get");
  EXPECT_EQ(find_full_command("config|nothing"), nullptr);
  EXPECT_EQ(find_full_command("nothing|get"), nullptr);
}

}  // namespace
}  // namespace kvorum::server
