// The replies and errors of the search commands, and what queries mean.
#include "storage/search/limits.h"
#include "storage/search/scoring.h"
#include "tests/unit/node/search/search_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class SearchCommands : public SearchFixture {
 protected:
  void add_books() {
    check(R"(
      FT.CREATE i PREFIX 1 b SCHEMA title TEXT WEIGHT 2 body TEXT t TAG n NUMERIC at GEO -> +OK)");
    run({"HSET", "b1", "title", "The quick fox", "body", "runs over lazy dogs", "t", "Red, big one",
         "n", "1", "at", "13.40,52.52"});
    run({"HSET", "b2", "title", "Lazy days", "body", "a fox is running\nquick", "t", "red,a-b", "n",
         "2.50", "at", "2.35,48.86"});
    run({"HSET", "b3", "title", "Größe", "body", "dog", "t", "blue", "n", "-3"});
    run({"HSET", "other", "title", "fox"});
  }
};

TEST_F(SearchCommands, RepliesOfHashes) {
  check(R"(
    FT.CREATE i SCHEMA t AS tag TAG n NUMERIC -> +OK
    HSET a t x n 2.50 -> :2
    HSET b t x n 1 more y -> :3
    FT.SEARCH i @tag:{x} -> *5 :2 a *4 t x n 2.50 b *6 t x n 1 more y
    FT.SEARCH i * LIMIT 0 0 -> *1 :2
    FT.SEARCH i * LIMIT 5 1 -> *1 :2
    FT.SEARCH i * LIMIT 10 0 -> *1 :2
    FT.AGGREGATE i * LIMIT 10 0 -> *1 :2
    FT.SEARCH i * LIMIT 1 1 NOCONTENT -> *2 :2 b
    FT.SEARCH i * RETURN 0 -> *3 :2 a b
    FT.SEARCH i * RETURN 1 __key LIMIT 0 1 -> *3 :2 a *2 __key a
    FT.SEARCH i * RETURN 4 more tag AS x -> *5 :2 a *2 x x b *4 more y x x
    FT.SEARCH i * SORTBY n RETURN 2 tag n -> *5 :2 b *4 n 1 tag x a *4 n 2.5 tag x
    FT.SEARCH i * SORTBY n DESC LIMIT 0 1 -> *3 :2 a *4 n 2.50 t x
    FT.SEARCH i * SORTBY n WITHSORTKEYS WITHSCORES NOCONTENT -> *7 :2 b 1 #1 a 1 #2.5
    FT._LIST -> *1 +i)");
  run({"HELLO", "3"});
  EXPECT_EQ(ask("FT.SEARCH i @n:[1,1] RETURN 1 n WITHSCORES"),
            "%5 +attributes *0 +format +STRING +results *1 %4 +id b +score ,0 +extra_attributes "
            "%1 n 1 +values *0 +total_results :1 +warning *0");
}

TEST_F(SearchCommands, NumbersAndSortedTextsAreSpelledAsInRedis) {
  check(R"(
    FT.CREATE i SCHEMA n NUMERIC t TEXT SORTABLE e TEXT INDEXEMPTY SORTABLE NOINDEX -> +OK
    HSET a n 007 t Straße -> :2
    HSET b n 0x10 t STRAT -> :2
    FT.SEARCH i @n:[7,16] RETURN 1 n -> *5 :2 a *2 n 7 b *2 n 16
    FT.AGGREGATE i * GROUPBY 1 @t -> *3 :2 *2 t strasse *2 t strat
    FT.SEARCH i @e:"" DIALECT 2 -> *1 :0)");
  EXPECT_THAT(run({"FT.SEARCH", "i", "*", "NOCONTENT", "SORTBY", "t", "WITHSORTKEYS"}),
              testing::EndsWith("$strasse\r\n$1\r\nb\r\n$6\r\n$strat\r\n"));
}

TEST_F(SearchCommands, RepliesOfDocuments) {
  check(R"(
    FT.CREATE i ON JSON SCHEMA $.t[*] AS t TAG $.n AS n NUMERIC $.ok AS ok TAG -> +OK
    JSON.SET a $ {"t":["x","y,z"],"n":[4.0,7],"ok":true,"id":12345678901234567890} -> +OK
    HSET h t x -> :1
    FT.SEARCH i @t:{y\,z} RETURN 3 t ok n -> *3 :1 a *6 t x ok 1 n [4.0,7]
    FT.SEARCH i @n:[5,9] RETURN 3 $.id AS id -> *3 :1 a *2 id 12345678901234567890
    FT.SEARCH i @ok:{true} RETURN 2 t absent DIALECT 3 -> *3 :1 a *2 t ["x","y,z"]
    FT.SEARCH i @t:{y} -> *1 :0)");
  EXPECT_THAT(run({"FT.SEARCH", "i", "*"}), HasSubstr("$1\r\n$\r\n$65\r\n{\"t\":[\"x\""));
}

TEST_F(SearchCommands, InfoHasRedissFieldsInTheirPlaces) {
  check("FT.CREATE i PREFIX 2 a b STOPWORDS 0 SCHEMA x AS y TEXT NOSTEM t TAG SORTABLE -> +OK");
  EXPECT_THAT(
      ask("FT.INFO i"),
      StartsWith("*70 +index_name +i +index_options *0 +index_definition *8 +key_type +HASH "
                 "+prefixes *2 +a +b +default_score 1 +indexes_all +false +attributes *2 *9 "
                 "+identifier +x +attribute +y +type +TEXT +WEIGHT 1 +NOSTEM *9 +identifier +t "
                 "+attribute +t +type +TAG +SEPARATOR +, +SORTABLE +num_docs :0 "));
}

TEST_F(SearchCommands, ErrorsThatLibrariesCompare) {
  check(R"(
    FT.SEARCH i * -> -i: no such index
    FT.INFO i -> -Unknown index name: index not found (no such index)
    FT.DROPINDEX i -> -Unknown Index name
    FT._DROPINDEXIFX i -> +OK
    FT.CREATE i SCHEMA t TAG -> +OK
    FT.CREATE i SCHEMA t TAG -> -Index already exists
    FT._CREATEIFNX i SCHEMA u TAG -> +OK
    SELECT 1 -> +OK
    FT.CREATE j SCHEMA t TAG -> -Cannot create index on db != 0)");
}

TEST_F(SearchCommands, BadDefinitionsAreRefusedWithTheirCause) {
  check(R"(
    FT.CREATE i ON SET SCHEMA t TAG -> -Invalid rule type: SET
    FT.CREATE i PREFIX 1 a SHEMA t TAG -> -Unknown argument `SHEMA`
    FT.CREATE i ON HASH NOHL -> -No schema found
    FT.CREATE i SCHEMA t TAG u -> -Field `u` does not have a type
    FT.CREATE i SCHEMA t TAGS -> -Invalid field type for field `t`
    FT.CREATE i SCHEMA t TAG t TEXT -> -Duplicate field in schema - t
    FT.CREATE i LANGUAGE klingon SCHEMA t TEXT -> -Invalid language
    FT.CREATE i ON JSON SCHEMA $[ AS t TAG -> -Invalid JSONPath '$[' in attribute 't' in index 'i'
    FT.CREATE i TEMPORARY 5 SCHEMA t TAG -> -ERR TEMPORARY is not supported by kvorum's search
    FT._LIST -> *0)");
  EXPECT_THAT(ask("FT.CREATE i PREFIX 9 a SCHEMA t TAG"), StartsWith("-Bad arguments for PREFIX"));
  EXPECT_THAT(ask("FT.DEBUG a b"), testing::EndsWith("(not supported by kvorum's search)"));
}

TEST_F(SearchCommands, EveryLanguageHasItsStemmer) {
  for (const std::string_view language : base::split(
           "arabic armenian basque catalan danish dutch english finnish french german greek hindi "
           "hungarian indonesian irish italian lithuanian nepali norwegian portuguese romanian "
           "russian serbian spanish swedish tamil turkish yiddish",
           " ")) {
    check(base::concat("FT.CREATE ", language, " LANGUAGE ", language, " SCHEMA t TEXT -> +OK"));
  }
  check(R"(
    HSET k t Häuser -> :1
    FT.SEARCH german haus NOCONTENT -> *2 :1 k
    FT.SEARCH english haus NOCONTENT -> *1 :0)");
}

TEST_F(SearchCommands, Words) {
  add_books();
  EXPECT_EQ(find("FOX"), "b1 b2") << "the title weighs more";
  EXPECT_EQ(find_set("run"), "b1 b2");
  EXPECT_EQ(find_set("dogs"), "b1 b3");
  EXPECT_EQ(find_set("dogs", "VERBATIM"), "b1");
  EXPECT_EQ(find_set("GRÖßE"), "b3");
  EXPECT_EQ(find_set("@title:lazy"), "b2");
  EXPECT_EQ(find_set("lazy", "INFIELDS 1 body"), "b1");
  EXPECT_EQ(find_set("@title|body:lazy"), "b1 b2");
  EXPECT_EQ(find_set("the"), "");
  EXPECT_EQ(find_set("the AND dog"), "b1 b3");
  EXPECT_EQ(find_set("runn*"), "b2");
  EXPECT_EQ(find_set("*ays"), "b2");
  EXPECT_EQ(find_set("*uic*"), "b1 b2");
  EXPECT_EQ(find_set("w'gr??e'"), "b3");
  EXPECT_EQ(find_set("%dag%"), "b3");
  EXPECT_EQ(find_set("%%dag%%"), "b1 b2 b3");
  EXPECT_EQ(find_set("$w*", "DIALECT 2 params 2 w DA"), "b2");
}

TEST_F(SearchCommands, PhrasesAndSlop) {
  add_books();
  for (const char* dialect : {"DIALECT 1", "DIALECT 2"}) {
    EXPECT_EQ(find_set("\"quick fox\"", dialect), "b1");
    EXPECT_EQ(find_set("\"days fox is running\"", dialect), "b2");
    EXPECT_EQ(find_set("\"fox quick\"", dialect), "");
  }
  EXPECT_EQ(find_set("\"the quick fox\""), "b1");
  EXPECT_EQ(find_set("\"the quick fox\"", "DIALECT 1"), "-Syntax error at offset 1 near the");
  EXPECT_EQ(find_set("quick fox", "SLOP 0"), "b1");
  EXPECT_EQ(find_set("quick fox", "SLOP 1"), "b1 b2");
  EXPECT_EQ(find_set("(fox quick)=>{$slop: 1; $inorder: true}"), "b2");
}

TEST_F(SearchCommands, ScoresAreThoseOfBm25) {
  check(R"(
    FT.CREATE i SCHEMA t TEXT -> +OK
    HSET a t x,x,y -> :1
    HSET b t z -> :1)");
  const std::string reply = ask("FT.SEARCH i (x)=>{$weight:3} WITHSCORES NOCONTENT");
  const double rarity = std::log(1 + 1.5 / 1.5);
  EXPECT_NEAR(std::stod(reply.substr(reply.rfind(' '))),
              3 * rarity * 2 * 2.2 / (2 + 1.2 * (0.25 + 0.75 * 3 / 2)), 1e-12);
}

TEST_F(SearchCommands, TheOtherScorers) {
  check(R"(
    FT.CREATE i SCORE_FIELD s SCHEMA t TEXT -> +OK
    HSET a t x,x,x,p,q,y s 0.5 -> :2
    HSET b t y,x -> :1
    HSET c t z -> :1)");
  const auto score_of_a = [&](std::string_view query, std::string_view scorer) {
    const std::string reply =
        ask(base::concat("FT.SEARCH i ", query, " WITHSCORES NOCONTENT SCORER ", scorer));
    return std::stod(reply.substr(reply.find(" a ") + 3));
  };
  // Both words have an idf of 1, and are 3 apart. The mean length is 3.
  EXPECT_DOUBLE_EQ(score_of_a("x", "TFIDF"), 0.5 * 3 / 3);
  EXPECT_DOUBLE_EQ(score_of_a("p", "TFIDF"), 0.5 * 2 / 3);
  EXPECT_DOUBLE_EQ(score_of_a("x,y", "TFIDF"), 0.5 * 4 / 3 / 3);
  EXPECT_DOUBLE_EQ(score_of_a("x|y|z", "tfidf.docnorm"), 0.5 * 4 / 6 / 3);
  EXPECT_DOUBLE_EQ(score_of_a("x,y", "BM25"), 0.5 * (3 / 5.4 + 1 / 3.4) / 3);
  EXPECT_DOUBLE_EQ(score_of_a("x,y", "DISMAX"), 4);
  EXPECT_DOUBLE_EQ(score_of_a("x|y", "DISMAX"), 3);
  EXPECT_DOUBLE_EQ(score_of_a("x", "DOCSCORE"), 0.5);
  EXPECT_DOUBLE_EQ(score_of_a("x", "BM25STD.TANH"), std::tanh(score_of_a("x", "BM25STD") / 4));
  EXPECT_DOUBLE_EQ(score_of_a("x", "BM25STD.NORM"), 0.5 * (3 / 5.1) / (1 / 1.9));
  check(R"(
    FT.SEARCH i x WITHSCORES NOCONTENT LIMIT 0 1 SCORER BM25STD.NORM -> *3 :2 b 1
    FT.AGGREGATE i x,y SCORER TFIDF ADDSCORES -> *3 :2 *2 __score 0.222222222222 *2 __score 2
    FT.SEARCH i x SCORER TFIDX -> -No such scorer TFIDX)");
}

TEST_F(SearchCommands, EachScorerCanBeTheDefault) {
  add_books();
  for (const auto& [name, scoring] : search::kScorings) {
    check(base::concat("CONFIG SET search-default-scorer ", name, " -> +OK"));
    EXPECT_EQ(find("fox", "WITHSCORES"), find("fox", base::concat("WITHSCORES SCORER ", name)));
  }
  EXPECT_EQ(base::split(OptionTable::find("search-default-scorer")->choices, "|").size(),
            std::size(search::kScorings));
}

TEST_F(SearchCommands, TagsNumbersAndPlaces) {
  add_books();
  EXPECT_EQ(find_set("@t:{RED}"), "b1 b2");
  EXPECT_EQ(find_set("@t:{big one | bl*}"), "b1 b3");
  EXPECT_EQ(find_set("@t:{a\\-b}"), "b2");
  EXPECT_EQ(find_set("@t:{\"a-b\"}"), "b2");
  EXPECT_EQ(find_set("@t:{$t}", "DIALECT 2 PARAMS 2 t a-b"), "b2");
  EXPECT_EQ(find_set("@n:[(1 +inf]"), "b2");
  EXPECT_EQ(find_set("@n:[-inf (2.5]"), "b1 b3");
  EXPECT_EQ(find_set("@n:[-3]"), "b3");
  EXPECT_EQ(find_set("@n:[9 1]"), "");
  EXPECT_EQ(find_set("-@n:[9 1]"), "b1 b2 b3");
  EXPECT_EQ(find_set("@n!=1"), "b2 b3");
  EXPECT_EQ(find_set("@n >= -$x", "DIALECT 2 PARAMS 2 x 2"), "b1 b2");
  EXPECT_EQ(find_set("*", "FILTER n (1 3"), "b2");
  EXPECT_EQ(find_set("*", "INKEYS 3 b3 other b1"), "b1 b3");
  EXPECT_EQ(find_set("@at:[13 52 100 km]"), "b1");
  EXPECT_EQ(find_set("@at:[13 52 600 MI]"), "b1 b2");
  EXPECT_EQ(find_set("*", "GEOFILTER at 2.35 48.86 1 m"), "b2");
}

TEST_F(SearchCommands, TheDialectsBindDifferently) {
  add_books();
  EXPECT_EQ(find_set("-@t:{red} @n:[2 3]", "DIALECT 1"), "b1 b3");
  EXPECT_EQ(find_set("-@t:{red} @n:[2 3]", "DIALECT 2"), "");
  EXPECT_EQ(find_set("@n:[1 1] @t:{red}|@t:{blue}", "DIALECT 1"), "b1");
  EXPECT_EQ(find_set("@n:[1 1] @t:{red}|@t:{blue}", "DIALECT 2"), "b1 b3");
  EXPECT_EQ(find_set("@title:lazy fox", "DIALECT 1"), "");
  EXPECT_EQ(find_set("@title:lazy fox", "DIALECT 2"), "b2");
  // As Redis OM writes them.
  EXPECT_EQ(find_set("( (@title:'laz*') (-@t:{blue}) )", ""), "b2");
}

TEST_F(SearchCommands, MissingAndEmptyValues) {
  check("FT.CREATE i SCHEMA t TAG INDEXMISSING INDEXEMPTY u TAG x TEXT INDEXEMPTY -> +OK");
  run({"HSET", "a", "t", "", "x", ""});
  run({"HSET", "b", "u", "1"});
  EXPECT_EQ(find("ismissing(@t)"), "b");
  EXPECT_EQ(find("@t:{\"\"}"), "a");
  EXPECT_EQ(find("@x:''"), "a");
  EXPECT_THAT(find("@u:{\"\"}"), HasSubstr("INDEXEMPTY"));
  EXPECT_THAT(find("ismissing(@u)"), HasSubstr("INDEXMISSING"));
  EXPECT_EQ(find("*", "SORTBY u"), "b a");
  EXPECT_EQ(find("*", "SORTBY u DESC"), "b a");
}

TEST_F(SearchCommands, AValueOfTheWrongTypeCountsAsMissingUntilItIsMended) {
  check(R"(
    FT.CREATE i SCHEMA t TAG n NUMERIC INDEXMISSING g GEO -> +OK
    HSET a t x n 1 -> :2
    HSET b t x n 2 -> :2
    HSET a n one -> :0)");
  EXPECT_EQ(find("@t:{x}", "SORTBY n"), "b a");
  EXPECT_EQ(find("@n:[-inf +inf]"), "b");
  EXPECT_EQ(find("ismissing(@n)"), "a");
  EXPECT_EQ(info("num_docs"), "2");
  EXPECT_EQ(info("last indexing error"), "Invalid numeric value: 'one'");
  check("HSET a g nowhere -> :1");
  EXPECT_EQ(info("hash_indexing_failures"), "1");
  EXPECT_THAT(ask("FT.INFO i"),
              testing::ContainsRegex(
                  "attribute .t [^:]*:0 .*attribute .n [^:]*:1 .*attribute .g [^:]*:1 "));
  check("HSET a n 1 g 1,1 -> :0");
  EXPECT_EQ(find("@n:[1 1] @g:[1 1 1 km]"), "a");
  EXPECT_EQ(info("hash_indexing_failures"), "0");
  EXPECT_THAT(ask("FT.INFO i"), testing::Not(HasSubstr("failures :1")));
}

TEST_F(SearchCommands, NoPartOfAFailedArrayIsFound) {
  check(R"(
    FT.CREATE i ON JSON SCHEMA $.x AS x TEXT $.y AS y TEXT $.t AS t TAG $.n AS n NUMERIC -> +OK
    JSON.SET a $ {"x":["red,fox",1],"y":"fox,red","t":["u",{}],"n":[1,"2"]} -> +OK
    JSON.SET b $ {"x":"zebra"} -> +OK)");
  for (const char* query : {"@x:red", "\"red fox\"", "@t:{u}", "@n:[1 2]"})
    EXPECT_EQ(find(query), "") << query;
  EXPECT_EQ(find("\"fox red\""), "a");
  EXPECT_EQ(find("*", "SORTBY x"), "b a");
  check(R"(JSON.DEL a $.x[1] -> :1)");
  EXPECT_EQ(find("\"red fox\""), "a");
}

TEST_F(SearchCommands, BadQueriesNameTheirPlace) {
  add_books();
  EXPECT_EQ(find("@t:{a-b}"), "-Syntax error at offset 5 near -");
  EXPECT_EQ(find("(fox"), "-Syntax error at offset 4 near the end");
  EXPECT_EQ(find("fox)"), "-Syntax error at offset 3 near )");
  EXPECT_EQ(find("@n:[1 x]"), "-Syntax error at offset 6 near x");
  EXPECT_EQ(find("fox @titel:x"), "-Unknown field at offset 4 near titel");
  EXPECT_EQ(find("@n:{1}"), "-Expected a TAG field at offset 0 near n");
  EXPECT_EQ(find("$p"), "-No such parameter `p`");
  EXPECT_EQ(find("@at:[1 2 3 au]"), "-Invalid GeoFilter unit");
  EXPECT_EQ(find("fox", "SORTBY x"), "-Property `x` not loaded nor in schema");
  EXPECT_EQ(find("fox", "PAYLOAD x"), "-ERR PAYLOAD is not supported by kvorum's search");
}

TEST_F(SearchCommands, AConditionOnAnUnknownFieldOrAnotherTypeIsAnErrorInEveryDialect) {
  add_books();
  const std::pair<std::string, std::string> cases[] = {
      {"@tt:{red}", "-Unknown field at offset 4 near tt"},
      {"@T:{red}", "-Unknown field at offset 4 near T"},
      {"@m:[1 2]", "-Unknown field at offset 4 near m"},
      {"@titel:fox", "-Unknown field at offset 4 near titel"},
      {"@title|bod:fox", "-Unknown field at offset 11 near bod"},
      {"-@tt:{red}", "-Unknown field at offset 5 near tt"},
      {"@title:{fox}", "-Expected a TAG field at offset 4 near title"},
      {"@t:[1 2]", "-Expected a NUMERIC field at offset 4 near t"},
      {"@n:[1 2 3 km]", "-Expected a GEO field at offset 4 near n"},
      {"@t:red", "-Expected a TEXT field at offset 4 near t"},
      {"@n:1", "-Expected a TEXT field at offset 4 near n"}};
  for (const char* command : {"FT.SEARCH", "FT.AGGREGATE"}) {
    for (const char* dialect : {"1", "2", "3", "4"}) {
      for (const auto& [condition, error] : cases) {
        EXPECT_EQ(run_waiting({command, "i", "fox " + condition, "DIALECT", dialect}),
                  error + "\r\n")
            << command << " " << dialect;
      }
    }
    EXPECT_EQ(run_waiting({command, "i", "fox", "INFIELDS", "2", "title", "bod"}),
              "-Unknown Field 'bod'\r\n");
  }
  EXPECT_EQ(find("-fox", "INFIELDS 1 t"), "-Field 't' is not a TEXT field");
  EXPECT_EQ(find("fox", "FILTER N 1 2"), "-Unknown Field 'N'");
  EXPECT_EQ(find("fox", "GEOFILTER n 1 2 3 km"), "-Field 'n' is not a GEO field");
}

TEST_F(SearchCommands, LimitsOfQueries) {
  add_books();
  const auto nested = [](size_t depth) {
    return std::string(depth, '(') + "dog" + std::string(depth, ')');
  };
  for (const char* dialect : {"DIALECT 1", "DIALECT 2"}) {
    EXPECT_EQ(find_set(nested(search::kMaxQueryDepth), dialect), "b1 b3");
    EXPECT_THAT(find(nested(20'000), dialect), HasSubstr("limited to 256 levels"));
    EXPECT_THAT(find(std::string(20'000, '-') + "x", dialect), HasSubstr("limited to 256 levels"));
  }
  EXPECT_THAT(find(std::string(100'000, '|')), HasSubstr("limited to 65536 words and symbols"));
  EXPECT_THAT(find(std::string(search::kMaxQueryBytes + 1, 'a')), HasSubstr("limited to 1 MiB"));
  // Each quote might begin a string that never ends.
  std::string quotes = "dog ";
  while (quotes.size() < search::kMaxQueryBytes - 4) quotes += "'\\";
  EXPECT_THAT(find(quotes), testing::Not(StartsWith("-")));
}

TEST_F(SearchCommands, TooManyExpansionsAndATimeoutAreErrorsAndNoPartialResults) {
  check("FT.CREATE i SCHEMA t TAG -> +OK");
  std::string tags;
  for (size_t i = 0; i < search::kMaxExpansions; ++i) tags += base::concat("ab", i, ",");
  run({"HSET", "a", "t", tags});
  run({"HSET", "b", "t", "ac"});
  EXPECT_EQ(find("@t:{ab*}"), "a");
  EXPECT_EQ(find("@t:{ab*}", "TIMEOUT 1"), "-Timeout limit was reached");
  EXPECT_THAT(find("@t:{w'a*'}"), HasSubstr("at most 200000 words and tags"));
}

TEST_F(SearchCommands, TheTimeoutEndsALongPatternAndALongReply) {
  check("FT.CREATE i ON JSON SCHEMA $.t AS t TAG -> +OK");
  for (int i = 0; i < 40; ++i)
    run({"JSON.SET", base::concat(i), "$", R"({"t":")" + std::string(200'000, 'a') + R"("})"});
  EXPECT_EQ(find("@t:{*" + std::string(1000, 'a') + "b*}", "TIMEOUT 1"),
            "-Timeout limit was reached");
  check("FT.SEARCH i * RETURN 1 $..x LIMIT 0 40 TIMEOUT 1 -> -Timeout limit was reached");
}

TEST_F(SearchCommands, DropindexDeletesKeysOnlyWithDd) {
  add_books();
  check(R"(
    FT.CREATE j PREFIX 1 b1 SCHEMA t TAG -> +OK
    FT.DROPINDEX i -> +OK
    DBSIZE -> :4
    FT.DROPINDEX j DD -> +OK
    EXISTS b1 -> :0
    DBSIZE -> :3
    FT._LIST -> *0)");
  EXPECT_EQ(index_bytes(), 0u);
}

TEST_F(SearchCommands, EachFormOfDroppingThatClientsSend) {
  const std::pair<Words, bool> keeps_keys[] = {{{"FT.DROPINDEX", "i", ""}, true},
                                               {{"FT.DROP", "i", "keepdocs"}, true},
                                               {{"FT.DROP", "i", ""}, false},
                                               {{"FT.DROP", "i"}, false}};
  for (const auto& [command, keeps] : keeps_keys) {
    run({"HSET", "k", "t", "x"});
    check(R"(
      FT.CREATE i SCHEMA t TAG -> +OK
      FT.DROP i KEEPDOC -> -Unknown argument `KEEPDOC`
      FT.DROP i DD -> -Unknown argument `DD`)");
    EXPECT_EQ(run(command), kOk);
    check(base::concat("FT._LIST -> *0\nEXISTS k -> :", keeps ? 1 : 0));
  }
}

TEST_F(SearchCommands, AUserNeedsTheRightsForAllPrefixes) {
  check(R"(
    FT.CREATE i PREFIX 2 app:a app:b SCHEMA t TAG -> +OK
    ACL SETUSER one on nopass +@all ~app:a* ~app:b -> +OK
    ACL SETUSER other on nopass +@search (+get ~*) -> +OK
    ACL SETUSER reader on nopass +@search -ft.sugadd %R~app:* -> +OK)");
  for (const char* user : {"one", "other"}) {
    run({"AUTH", user, "x"});
    for (const char* command :
         {"FT.SEARCH i *", "FT.INFO i", "FT.DROPINDEX i", "FT.CREATE j PREFIX 1 app: SCHEMA t TAG"})
      EXPECT_THAT(ask(command), StartsWith("-NOPERM ")) << user << " " << command;
  }
  run({"AUTH", "one", "x"});
  EXPECT_THAT(ask("ACL LOG"), HasSubstr(" object app:b* username one "));
  check(R"(
    AUTH reader x -> +OK
    FT.SEARCH i * -> *1 :0
    FT.DROPINDEX i DD -> -NOPERM User does not have the required permissions to query the index
    FT.DROP i -> -NOPERM User does not have the required permissions to query the index
    FT.DROPINDEX i -> +OK)");
}

}  // namespace
}  // namespace kvorum::server
