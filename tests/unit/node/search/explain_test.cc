// FT.EXPLAIN and FT.PROFILE.
#include "tests/unit/node/search/search_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class SearchExplain : public SearchFixture {
 protected:
  void create() {
    check(R"(
      FT.CREATE i SCHEMA name TEXT note TEXT kind TAG INDEXMISSING n NUMERIC -> +OK
      HSET a name tea,teapot kind x n 1 -> :3
      HSET b name teak kind y n 2 -> :3)");
  }
  std::string explain(const std::string& query) {
    const std::string reply = run({"FT.EXPLAIN", "i", query, "DIALECT", "2"});
    const size_t begin = reply.find('\n') + 1;
    return reply.starts_with('-') ? reply : reply.substr(begin, reply.size() - begin - 2);
  }
};

TEST_F(SearchExplain, AQueryIsShownAsATree) {
  create();
  EXPECT_EQ(explain("@name:(running | \"green tea\") -te* @kind:{a|*bc} @n:[(1 inf]"),
            R"(INTERSECT {
  @name:UNION {
    @name:UNION {
      @name:running
      @name:+run(expanded)
      @name:run(expanded)
    }
    @name:EXACT {
      @name:green
      @name:tea
    }
  }
  NOT{
    PREFIX{te*}
  }
  TAG:@kind {
    a
    SUFFIX{*bc}
  }
  NUMERIC {1.000000 < @n <= inf}
}
)");
  EXPECT_EQ(explain("(%a% w'b?')=>{$weight: 2; $slop: 1}"),
            "INTERSECT {\n  FUZZY{a}\n  WILDCARD{b?}\n} => { $weight: 2; $slop: 1; $inorder: "
            "false; }\n");
  EXPECT_EQ(explain("the"), "<empty>\n");
  EXPECT_EQ(explain("ismissing(@kind)"), "ISMISSING{kind}\n");
  EXPECT_THAT(explain("(a"), StartsWith("-Syntax error"));
  check("FT.EXPLAINCLI i * GROUPBY 1 @kind -> *2 +<WILDCARD> +");
}

TEST_F(SearchExplain, AProfileFollowsTheUsualReply) {
  create();
  const auto profile = [this](const Words& words) {
    std::string text = shown(run_waiting(words));
    for (size_t at = 0; (at = text.find("ime ", at)) != std::string::npos;) {
      at += 4;
      text.replace(at, text.find(' ', at) - at, "T");
    }
    return text;
  };
  EXPECT_EQ(profile({"FT.PROFILE", "i", "SEARCH", "QUERY", "te* -@kind:{y}", "NOCONTENT"}),
            "*2 *2 :1 a *4 +Shards *1 *8 +Total profile time T +Warning +None +Iterators profile "
            "*10 +Type +INTERSECT +Time T +Counter :2 +Size :2 +Child iterators *2 "
            "*12 +Type +TEXT +Term +PREFIX{te*} +Time T +Counter :1 +Size :3 +Expansions :3 "
            "*10 +Type +NOT +Time T +Counter :2 +Size :2 +Child iterator "
            "*10 +Type +TAG +Term +y +Time T +Counter :2 +Size :1 +Result processors profile *3 "
            "*6 +Type +Patterns +Time T +Counter :3 *6 +Type +Index +Time T +Counter :2 "
            "*6 +Type +Rows +Time T +Counter :1 +Coordinator *0");
  run({"HELLO", "3"});
  const std::string reply =
      profile({"FT.PROFILE", "i", "AGGREGATE", "LIMITED", "QUERY", "*", "GROUPBY", "1", "@kind"});
  EXPECT_THAT(reply, StartsWith("%2 +Results %5 "));
  EXPECT_THAT(reply, HasSubstr("+total_results :2 +warning *0 +Profile %2 +Shards *1 %4 "));
  check(R"(
    FT.PROFILE i FIND QUERY a -> -No `SEARCH`, `AGGREGATE`, or `HYBRID` provided
    FT.PROFILE i SEARCH a b -> -The QUERY keyword is expected
    FT.PROFILE i AGGREGATE QUERY a WITHCURSOR -> -FT.PROFILE does not support cursor)");
}

}  // namespace
}  // namespace kvorum::server
