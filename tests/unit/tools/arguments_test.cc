#include "tools/arguments.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tools/json.h"

namespace kvorum::tools {
namespace {

using ::testing::HasSubstr;

std::string error(const std::vector<std::string>& words) {
  return std::string(parse_arguments(words).status().message());
}

TEST(ArgumentsTest, OptionsMayStandAnywhere) {
  const auto arguments =
      parse_arguments({"--json", "restore", "--to", "b", "--rejoin", "--from", "a", "--snapshot",
                       "c", "--snapshot", "d", "--until", "12"});
  ASSERT_TRUE(arguments.ok()) << arguments.status();
  EXPECT_EQ(arguments->command, "restore");
  EXPECT_TRUE(arguments->json);
  EXPECT_TRUE(arguments->rejoin);
  EXPECT_EQ(arguments->from, "a");
  EXPECT_EQ(arguments->to, "b");
  EXPECT_EQ(arguments->snapshots, (std::vector<std::string>{"c", "d"}));
  EXPECT_EQ(arguments->until.lsn, storage::Lsn{12});
  EXPECT_EQ(parse_arguments({"dump", "x", "y", "--json"})->paths,
            (std::vector<std::string>{"x", "y"}));
  EXPECT_TRUE(parse_arguments({"dump", "--help"})->help);
  EXPECT_TRUE(parse_arguments({"--version"})->version);
}

TEST(ArgumentsTest, TheErrorNamesTheWrongArgument) {
  EXPECT_THAT(error({}), HasSubstr("no command"));
  EXPECT_THAT(error({"frobnicate", "x"}), HasSubstr("unknown command 'frobnicate'"));
  EXPECT_THAT(error({"dump", "--frob", "x"}), HasSubstr("unknown option '--frob'"));
  EXPECT_THAT(error({"verify", "--version", "x"}), HasSubstr("--version takes no command"));
  EXPECT_THAT(error({"dump"}), HasSubstr("dump needs a directory or a file"));
  EXPECT_THAT(error({"restore", "--from", "a", "--to=", "--rejoin"}),
              HasSubstr("--to= needs a value"));
  EXPECT_THAT(error({"diff", "a"}), HasSubstr("diff needs two directories"));
  EXPECT_THAT(error({"restore", "--from", "a"}), HasSubstr("restore needs --from and --to"));
  EXPECT_THAT(error({"restore", "--from", "a", "--to", "b", "c"}), HasSubstr("takes no 'c'"));
  EXPECT_THAT(error({"restore", "--from", "a", "--to"}), HasSubstr("--to needs a value"));
  EXPECT_THAT(error({"restore", "--from", "a", "--to", "b", "--until", "noon"}),
              HasSubstr("'noon' is not an lsn or a time"));
  EXPECT_THAT(error({"verify", "a", "--match", "*"}), HasSubstr("verify has no option --match"));
  EXPECT_THAT(error({"verify", "a", "--dry-run"}), HasSubstr("it is for import, recover"));
  EXPECT_EQ(parse_arguments({"import", "-", "b"})->paths, (std::vector<std::string>{"-", "b"}));
  EXPECT_THAT(error({"import"}), HasSubstr("import needs a file"));
  EXPECT_THAT(error({"import", "a"}), HasSubstr("a directory to make, or --dry-run"));
  EXPECT_THAT(error({"import", "a", "b", "c"}), HasSubstr("takes no 'c'"));
}

TEST(ArgumentsTest, RecoverHasNoDefaultMomentOrPattern) {
  EXPECT_THAT(error({"recover", "a"}), HasSubstr("HOST:PORT"));
  EXPECT_THAT(error({"recover", "a", "b:1", "--match", "*"}), HasSubstr("needs --before"));
  EXPECT_THAT(error({"recover", "a", "b:1", "--until", "3"}), HasSubstr("needs --match"));
}

TEST(ArgumentsTest, FiltersAreChecked) {
  EXPECT_EQ(parse_arguments({"dump", "a", "--before", "3"})->until.lsn, storage::Lsn{2});
  EXPECT_FALSE(parse_arguments({"dump", "a", "--before", "0"}).ok());
  EXPECT_THAT(error({"dump", "a", "--before", "3", "--until", "3"}), HasSubstr("either"));
  EXPECT_THAT(error({"dump", "a", "--since", "4", "--until", "3"}), HasSubstr("after the end"));
  EXPECT_THAT(error({"dump", "a", "--kind", "set,del"}), HasSubstr("delete, flush"));
  EXPECT_THAT(error({"dump", "a", "--db", "32768"}), HasSubstr("from 0 to 32767"));
  EXPECT_THAT(error({"restore", "--match", "a"}), HasSubstr("no option --match"));
}

TEST(ArgumentsTest, PathsAndValuesAreTakenLiterally) {
  const std::vector<std::string> paths = {"dump", "[a,b]", "", "++", "{}", "a=b", "\xff"};
  std::vector<std::string> words = {"verify"};
  words.insert(words.end(), paths.begin(), paths.end());
  EXPECT_EQ(parse_arguments(words)->paths, paths);
  const auto arguments = parse_arguments(
      {"restore", "--from", "--help", "--to", "--", "--snapshot", "[a,b]", "--snapshot", ""});
  ASSERT_TRUE(arguments.ok()) << arguments.status();
  EXPECT_EQ(arguments->from, "--help");
  EXPECT_EQ(arguments->to, "--");
  EXPECT_EQ(arguments->snapshots, (std::vector<std::string>{"[a,b]", ""}));
}

TEST(ArgumentsTest, TheLastOfARepeatedOptionCounts) {
  const auto arguments =
      parse_arguments({"restore", "--from", "a", "--json", "--from=b", "--to", "c", "--json"});
  ASSERT_TRUE(arguments.ok()) << arguments.status();
  EXPECT_EQ(arguments->from, "b");
  EXPECT_TRUE(arguments->json);
}

TEST(ArgumentsTest, NothingAfterHelpIsRead) {
  EXPECT_TRUE(parse_arguments({"-h", "--frob", "--to"})->help);
  EXPECT_THAT(error({"--frob", "-h"}), HasSubstr("unknown option '--frob'"));
}

TEST(JsonTest, EachByteBecomesTheCharacterOfItsNumber) {
  EXPECT_EQ(JsonList().text(std::string_view("a\"\\\n\0\xff", 6)).str(),
            R"(["a\"\\\u000a\u0000\u00ff"])");
  EXPECT_EQ(JsonList().text("\\n\b\t\f\r\x7f\xc3\xbc/").str(),
            R"(["\\n\u0008\u0009\u000c\u000d\u007f\u00c3\u00bc/"])");
  EXPECT_EQ(JsonObject().str(), "{}");
  EXPECT_EQ(
      JsonObject().number("n", 1).flag("f", false).json("l", JsonList().number(1).number(2)).str(),
      R"({"n":1,"f":false,"l":[1,2]})");
}

TEST(JsonTest, NumbersKeepAllTheirBits) {
  EXPECT_EQ(JsonList().number(UINT64_MAX).str(), "[18446744073709551615]");
}

}  // namespace
}  // namespace kvorum::tools
