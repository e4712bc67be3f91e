// The syntax of paths, filters, and the limits of evaluating and editing.
#include "storage/json/path.h"

#include <gtest/gtest.h>

#include "base/text.h"
#include "storage/json/editor.h"
#include "storage/json/limits.h"

namespace kvorum::json {
namespace {

// The matches with a blank between them, or the error.
std::string selected(std::string_view document, std::string_view text) {
  const auto path = parse_path(text);
  const auto matches = path.ok() ? find_matches(document, path->steps) : path.status();
  if (!matches.ok()) return std::string(matches.status().message());
  std::string all;
  for (const Match& match : *matches)
    all += base::concat(all.empty() ? "" : " ", match.in(document));
  return all;
}

TEST(JsonPath, PlainPathsHaveManySpellings) {
  for (const char* path : {"$.a-b:c/d[1]", "a-b:c/d[-1]", ".a-b:c/d.[ 1 ]", "['a-b:c/d'][1]",
                           R"($['"\''])", R"($["\"'"])", "$x"}) {
    EXPECT_EQ(selected(R"({"a-b:c/d":[1,2],"\"'":2,"$x":2})", path), "2") << path;
    EXPECT_TRUE(is_plain_path(path)) << path;
  }
  for (const char* path : {"", "..a", "$.*", "$[0,1]", "$[0:1]", "$[?(@.a)]", "$.", "$.\xff"}) {
    EXPECT_FALSE(is_plain_path(path)) << path;
  }
}

TEST(JsonPath, FiltersCompareAndCombine) {
  const std::string_view items = R"([{"n":1,"s":"a"},{"n":2.0,"s":"a!"},{"n":3,"t":null}])";
  EXPECT_EQ(selected(items, "$[?(@.n==2)].n"), "2.0");
  EXPECT_EQ(selected(items, "$[?@.s>'a'].n"), "2.0");
  EXPECT_EQ(selected(items, "$[?(@.s != 'a')].n"), "2.0 3");
  EXPECT_EQ(selected(items, "$[?(@.t==null || @.s && @.n<=1)].n"), "1 3");
  EXPECT_EQ(selected(items, "$[?( (@.t || @.s) && @.n >= $[1].n )].n"), "2.0 3");
  EXPECT_EQ(selected("[9007199254740992,9007199254740993]", "$[?(@>$[0])]"), "9007199254740993");
}

TEST(JsonPath, AComparisonHoldsForAnyValueAndUnequalIsItsOpposite) {
  const std::string_view items =
      R"([{"n":0,"t":["keep"]},{"n":1,"t":["new","keep"]},{"n":2,"t":["old"]},{"n":3,"t":[]}])";
  EXPECT_EQ(selected(items, "$[?(@.t[*]=='keep')].n"), "0 1");
  EXPECT_EQ(selected(items, "$[?(@.t[*]!='keep')].n"), "2 3");
  EXPECT_EQ(selected(items, "$[?('m'<@.t[*])].n"), "1 2");
  EXPECT_EQ(selected(items, "$[?(@.t[*]==$[1].t[*])].n"), "0 1");
  EXPECT_EQ(selected(items, "$[?(@.t<=@.t)].n"), "");
  EXPECT_EQ(selected("[true,false,null,0]", "$[?(@<true||@>=null)]"), "false null");
}

TEST(JsonPath, BlanksAndIndexesAreTakenAsByRedis) {
  const std::string_view document = R"({"a":{"b":[1,2,3]}})";
  for (const char* path : {"$['a'] ['b'][0]", "$. a .b [0] ", "$.a.b[-5]",
                           "$.. b[-99999999999999999999]", "$[?(@b)].b[0]", "$.a[?(true)][0]"})
    EXPECT_EQ(selected(document, path), "1") << path;
  EXPECT_EQ(selected(document, "$.a.b[1:99999999999999999999:9223372036854775807]"), "2");
  EXPECT_EQ(selected("[]", "$[-1]"), "");
}

TEST(JsonPath, PatternsMatchAnywhereInStrings) {
  const std::string_view words = R"(["tea","Té","a\nt7",7,"^[T"])";
  EXPECT_EQ(selected(words, R"($[?(@ =~ "^t")])"), R"("tea")");
  EXPECT_EQ(selected(words, R"($[?(@=~'(?i)^t.$')])"), R"("Té")");
  EXPECT_EQ(selected(words, R"($[?(@=~"\\d")])"), R"("a\nt7")");
  EXPECT_EQ(selected(words, "$[?('steam'=~@)]"), R"("tea")");
  EXPECT_EQ(selected(words, "$[?(@=~'^[t')]"), "");
  EXPECT_EQ(selected(words, "$[?(@=~'(?x)t e')]"),
            "RE2 does not take this pattern of =~: invalid perl operator: (?x");
}

TEST(JsonPath, NoPatternTakesLong) {
  const auto text = [](size_t size) { return base::concat("[\"", std::string(size, 'a'), "!\"]"); };
  EXPECT_EQ(selected(text(100'000), "$[?(@=~'^(a+)+$')]"), "");
  EXPECT_EQ(selected(text(100'000), R"($[?(@=~'^\\pL+x')])"), "");
  for (const char* last : {"c", R"(\\p{Greek})", R"([^\\x00-\\xff])"}) {
    EXPECT_EQ(selected(text(100'000), base::concat("$[?(@=~'[ab]*a[ab]{900}", last, "')]")),
              "a string is too long for so large a pattern of =~");
  }
  EXPECT_EQ(selected(text(1), base::concat("$[?(@=~'", std::string(5000, 'a'), "')]")),
            "a pattern of =~ is longer than 4096 bytes");
  std::string patterns = "[0";
  for (int i = 0; i < 5000; ++i) patterns += base::concat(",\"a{900}", i, "\"");
  EXPECT_EQ(selected(patterns + "]", "$[?('a'=~@)]"), "the path scans the document too many times");
}

TEST(JsonPath, ErrorsNameTheirColumn) {
  EXPECT_EQ(selected("1", "$.a[0"), "invalid path: expected ']' at column 6");
  EXPECT_EQ(selected("1", "$['a\\"), "invalid path: expected a closing quote at column 6");
  EXPECT_EQ(selected("1", "$[?(@=~)]"), "invalid path: expected '@', '$' or a value at column 8");
  EXPECT_EQ(selected("1", "$[::0]"), "invalid path: the step must be positive at column 6");
  EXPECT_EQ(selected("1", "$[?" + std::string(99, '(')),
            "invalid path: conditions are nested too deeply at column 36");
}

TEST(JsonPath, WorkIsLimited) {
  const std::string nested = base::concat(std::string(100, '['), "\"", std::string(1 << 20, 'x'),
                                          "\"", std::string(100, ']'));
  EXPECT_EQ(selected(nested, "$..*..*..*"), "the path scans the document too many times");
  std::string path = "$";
  for (int i = 0; i < 100; ++i) path += "[0]";
  EXPECT_EQ(selected(nested, path).size(), nested.size() - 200);
}

TEST(JsonEditor, NestedWritesKeepTheLimits) {
  const std::string_view document = "[1]";
  const Match element = element_at(document, {0, 3}, 0);
  Editor deep(document), large(document);
  deep.replace(element, std::string(kMaxDepth, '[') + std::string(kMaxDepth, ']'));
  EXPECT_EQ(deep.finish().status(), too_deep_error());
  large.replace(element, '"' + std::string(kMaxTextBytes - 3, 'x') + '"');
  EXPECT_EQ(large.finish().status(), too_long_error());
}

TEST(JsonEditor, SeveralChangesSetTheClosestAncestorIfThatIsShorter) {
  const std::string_view document = R"({"a":[0,{"b c":[1,2]}],"d":3})";
  const Matches matches = *find_matches(document, parse_path("$..['b c'].*")->steps);
  Editor editor(document);
  for (const Match& match : matches) editor.replace(match, "7");
  const Edits edits = *editor.finish();
  ASSERT_EQ(edits.size(), 1u);
  const Edit& edit = edits[0];
  EXPECT_EQ(edit.path, R"($.a[1]["b c"])");
  EXPECT_EQ(edit.bytes, "[7,7]");
}

}  // namespace
}  // namespace kvorum::json
