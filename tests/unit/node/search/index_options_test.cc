// FILTER, LANGUAGE_FIELD and SKIPINITIALSCAN give the same index however a node has come by it.
#include "tests/support/random.h"
#include "tests/unit/node/search/search_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

using SearchIndexOptions = SearchFixture;

TEST_F(SearchIndexOptions, AFilterThatIsFalseOrFailsLeavesTheKeyOut) {
  check(R"(
    HSET a1 age 20 n x -> :2
    HSET a2 age 10 n x -> :2
    FT.CREATE i FILTER @age>16&&startswith(@__key,'a') SCHEMA n TEXT -> +OK
    HSET a3 n x -> :1
    HSET a4 age abc n x -> :2
    HSET b age 20 n x -> :2)");
  EXPECT_EQ(find("*"), "a1");
  check(R"(
    HSET a1 age 5 -> :0
    HSET a2 age 100 -> :0
    FT.GET i a1 -> nil
    FT.MGET i a1 a2 -> *2 nil *4 age 100 n x
    FT.DEL i a1 -> :0)");
  EXPECT_EQ(find("x"), "a2");
  EXPECT_EQ(info("num_docs"), "1");
  EXPECT_THAT(ask("FT.INFO i"), HasSubstr("+filter +@age>16"));
  check("FT.DROPINDEX i DD -> +OK\nEXISTS a1 a2 a3 a4 b -> :4");
}

TEST_F(SearchIndexOptions, AFilterOfDocumentsNamesFieldsOfTheIndex) {
  EXPECT_THAT(ask("FT.CREATE i FILTER @a> SCHEMA n TEXT"), StartsWith("-Syntax error"));
  EXPECT_THAT(ask("FT.CREATE i ON JSON FILTER @stock>0 SCHEMA $.n AS n NUMERIC"),
              HasSubstr("`stock`"));
  check(R"(
    FT.CREATE i ON JSON FILTER @n>0&&@t!='Old' SCHEMA $.n AS n NUMERIC $.t AS t TAG -> +OK
    JSON.SET a $ {"n":1,"t":"new"} -> +OK
    JSON.SET b $ {"n":0,"t":"new"} -> +OK
    JSON.SET c $ {"n":1,"t":"Old"} -> +OK)");
  EXPECT_EQ(find("*"), "a");
}

TEST_F(SearchIndexOptions, ANewFieldCanChangeWhatTheFilterMeans) {
  check(R"(
    FT.CREATE i FILTER @y\-s==5 SCHEMA n TEXT -> +OK
    HSET a y-s 5 -> :1
    HSET b years 5 -> :1)");
  EXPECT_EQ(find("*"), "a");
  check("FT.ALTER i SCHEMA ADD years AS y-s NUMERIC -> +OK");
  EXPECT_EQ(find("*"), "b");
}

TEST_F(SearchIndexOptions, SkippedKeysStayOutUntilTheyChange) {
  check(R"(
    HSET old t x -> :1
    HSET changed t x -> :1
    FT.CREATE i SKIPINITIALSCAN SCHEMA t TAG -> +OK
    HSET new t x -> :1
    HSET changed u y -> :1)");
  EXPECT_EQ(find_set("*"), "changed new");
  check("FT.ALTER i SKIPINITIALSCAN SCHEMA ADD u TAG -> +OK");
  restart();
  EXPECT_EQ(find_set("*"), "changed new");
  check("FT.DROPINDEX i DD -> +OK\nKEYS * -> *1 old");
}

TEST_F(SearchIndexOptions, AnAlterThatDoesNotSkipBringsTheSkippedKeys) {
  check(R"(
    HSET old u x -> :1
    FT.CREATE i SKIPINITIALSCAN SCHEMA t TAG -> +OK
    FT.ALTER i SCHEMA ADD u TAG -> +OK)");
  EXPECT_EQ(find("@u:{x}"), "old");
  restart();
  EXPECT_EQ(find("@u:{x}"), "old");
}

TEST_F(SearchIndexOptions, SkippingMustBeTheFirstWriteOfAScript) {
  const auto script = [this](std::string_view before) {
    return run(
        {"EVAL",
         base::concat(before, " redis.call('FT.CREATE','i','SKIPINITIALSCAN','SCHEMA','t','TAG')",
                      " redis.call('HSET','new','t','x')"),
         "0"});
  };
  EXPECT_THAT(script("redis.call('HSET','old','t','x')"), HasSubstr("must come before"));
  script("");
  EXPECT_EQ(find("*"), "new");
}

TEST_F(SearchIndexOptions, EachKeyIsStemmedInItsLanguage) {
  check(R"(
    FT.CREATE i LANGUAGE_FIELD lang SCHEMA t TEXT -> +OK
    HSET de t Häuser,running lang German -> :2
    HSET en t Häuser,running -> :1
    HSET unknown t running lang klingon -> :2
    FT.SEARCH i haus -> *3 :1 de *2 t Häuser,running
    FT.SEARCH i haus RETURN 1 lang -> *3 :1 de *2 lang German)");
  EXPECT_EQ(find("hauses", "LANGUAGE german"), "de");
  EXPECT_EQ(find_set("runs"), "en unknown");
  EXPECT_EQ(find_set("häuser"), "de en");
  check("HSET en lang german -> :1\nHDEL de lang -> :1");
  EXPECT_EQ(find("haus"), "en");
  EXPECT_EQ(find_set("runs"), "de unknown");
}

TEST_F(SearchIndexOptions, AFormOfAnotherLanguageIsNeitherNearNorHighlighted) {
  check(R"(
    FT.CREATE i LANGUAGE_FIELD lang SCHEMA t TEXT -> +OK
    HSET de t Häuser lang german -> :2
    HSET en t tea,Häuser,pot,cup,haus -> :1
    FT.SEARCH i tea,haus SLOP 0 NOCONTENT -> *1 :0
    FT.SEARCH i tea,haus HIGHLIGHT -> *3 :1 en *2 t <b>tea</b>,Häuser,pot,cup,<b>haus</b>
    FT.SEARCH i haus INKEYS 1 de HIGHLIGHT -> *3 :1 de *2 t <b>Häuser</b>)");
}

TEST_F(SearchIndexOptions, ScoresWithLanguagesDoNotDependOnTheNodesPast) {
  constexpr const char* kWords[] = {"häuser", "hauses", "haus", "running", "runs", "maisons"};
  constexpr const char* kLanguages[] = {"german", "english", "french"};
  simulation::Random random(2);
  check("FT.CREATE i LANGUAGE_FIELD lang SCHEMA t TEXT -> +OK");
  const size_t empty_bytes = index_bytes();
  const auto answers = [&] {
    std::string all;
    for (const char* word : kWords) {
      for (const char* language : kLanguages)
        all += run_waiting({"FT.SEARCH", "i", word, "LANGUAGE", language, "WITHSCORES"});
    }
    return all;
  };
  for (int round = 0; round < 10; ++round) {
    for (int i = 0; i < 30; ++i) {
      run({"HSET", base::concat("k", random.below(5)), "lang", random.pick(kLanguages), "t",
           base::concat(random.pick(kWords), " ", random.pick(kWords))});
      index_bytes();
    }
    const std::string before = answers();
    restart();
    ASSERT_EQ(answers(), before);
  }
  run({"DEL", "k0", "k1", "k2", "k3", "k4"});
  EXPECT_LT(index_bytes(), empty_bytes + 4096);
}

}  // namespace
}  // namespace kvorum::server
