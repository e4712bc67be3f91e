// Synonyms, and FT.SPELLCHECK with its dictionaries.
#include "storage/search/limits.h"
#include "tests/unit/node/search/search_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class SearchWordLists : public SearchFixture {
 protected:
  void add_keys() {
    check(R"(
      FT.CREATE i PREFIX 1 p SCHEMA name TEXT note TEXT -> +OK
      HSET p1 name green,tea,hello note cups -> :2
      HSET p2 name black,help note hello,car -> :2
      HSET p3 name automobile,held note cars -> :2
      HSET p4 name wagon -> :1)");
  }
  std::string spell(const std::string& query, std::string_view options = "") {
    Words words = {"FT.SPELLCHECK", "i", query};
    for (const std::string_view word : base::split(options, " ")) words.emplace_back(word);
    return shown(run_waiting(words));
  }
  std::string with_words(Words head, size_t count, std::string_view prefix) {
    for (size_t i = 0; i < count; ++i) head.push_back(base::concat(prefix, i));
    return shown(run(head));
  }
};

TEST_F(SearchWordLists, AWordFindsThoseOfAllItsGroups) {
  add_keys();
  check(R"(
    FT.ALIASADD a i -> +OK
    FT.SYNUPDATE a g1 Car automobile car -> +OK
    FT.SYNUPDATE i g0 SKIPINITIALSCAN car wagon -> +OK
    FT.SYNDUMP i -> *6 car *2 g0 g1 wagon *1 g0 automobile *1 g1
    FT.SYNUPDATE x g a -> -x: no such index)");
  EXPECT_EQ(find_set("car"), "p2 p3 p4");
  EXPECT_EQ(find("automobile"), "p3 p2");
  EXPECT_EQ(find("@note:automobile"), "p2");
  EXPECT_EQ(find("wagon black"), "p2");
  EXPECT_EQ(find("\"wagon\""), "p4");
  EXPECT_EQ(find("wagon", "VERBATIM"), "p4");
  EXPECT_EQ(find_set("$q=>{$text:true}", "PARAMS 2 q wagon DIALECT 2"), "p2 p4");
}

TEST_F(SearchWordLists, SynonymsAreFoldedForAFoldedField) {
  check(R"(
    FT.CREATE i SCHEMA name TEXT FOLD -> +OK
    FT.SYNUPDATE i g Crème sahne T-Shirt -> +OK
    HSET a name crème -> :1
    HSET b name Sahne -> :1
    HSET c name t-shirt -> :1
    HSET d name shirt,t -> :1)");
  for (const char* word : {"creme", "crème", "sahne"}) EXPECT_EQ(find_set(word), "a b c") << word;
  EXPECT_EQ(find_set("t\\-shirt"), "a b c d");
  EXPECT_EQ(find_set("$q=>{$text:true}", "PARAMS 2 q T-shirt DIALECT 2"), "a b c d");
  run({"FT.SYNUPDATE", "i", "h", "sencha", "thé vert"});
  check("HSET e name thé,vert -> :1\nHSET f name pull,vert -> :1");
  EXPECT_EQ(find("sencha", "EXPANDER SYNONYM"), "e");
}

TEST_F(SearchWordLists, ListsAreStoredAndGoWithTheirIndexOrAFlush) {
  add_keys();
  check(R"(
    FT.CREATE j SCHEMA t TEXT -> +OK
    FT.SYNUPDATE j g x y -> +OK
    FT.SYNUPDATE i g car wagon -> +OK
    FT.DICTADD d tea -> :1
    BGSAVE -> +Background saving started)");
  finish_snapshot();
  check("FT.DICTADD d cup -> :1");
  restart();
  EXPECT_EQ(find_set("wagon"), "p2 p4");
  check(R"(
    FT.DROPINDEX i -> +OK
    FT.CREATE i SCHEMA t TEXT -> +OK
    FT.SYNDUMP i -> *0
    FT.SYNDUMP j -> *4 x *1 g y *1 g
    FT.DICTDUMP d -> *2 cup tea
    FLUSHALL -> +OK
    FT.CREATE j SCHEMA t TEXT -> +OK
    FT.SYNDUMP j -> *0
    FT.DICTDUMP d -> *0)");
}

TEST_F(SearchWordLists, ARollbackTakesChangesOfListsBack) {
  add_keys();
  check(R"(
    FT.SYNUPDATE i g car wagon -> +OK
    CLIENT ROLLBACK ON -> +OK)");
  EXPECT_THAT(
      run({"EVAL", "redis.call('FT.DICTADD','d','x') redis.call('FT.DROPINDEX','i') error('no')",
           "0"}),
      StartsWith("-"));
  check("FT.SYNDUMP i -> *4 car *1 g wagon *1 g\nFT.DICTDUMP d -> *0");
}

TEST_F(SearchWordLists, PastALimitNothingIsAdded) {
  add_keys();
  EXPECT_EQ(with_words({"FT.SYNUPDATE", "i", "g"}, search::kMaxSynonymsInGroup + 1, "w"),
            "-ERR a group of synonyms is limited to 128 words");
  const std::string long_word(search::kMaxListedWordBytes + 1, 'x');
  EXPECT_THAT(run({"FT.SYNUPDATE", "i", "g", "a", long_word}), HasSubstr("limited to 1024 bytes"));
  EXPECT_THAT(run({"FT.DICTADD", "d", "a", long_word}), HasSubstr("limited to 1024 bytes"));
  check("FT.SYNDUMP i -> *0\nFT.DICTDUMP d -> *0");
  for (size_t i = 0; i < search::kMaxGroupsOfWord; ++i)
    check(base::concat("FT.SYNUPDATE i g", i, " car -> +OK"));
  check("FT.SYNUPDATE i g bus car -> -ERR the word `car` can be in at most 16 groups");
}

TEST_F(SearchWordLists, UnknownWordsGetCorrectionsByTheirShareOfKeys) {
  add_keys();
  EXPECT_EQ(spell("helo tea the xyzzy helo hel* %helo%"),
            "*2 *3 +TERM helo *3 *2 0.5 hello *2 0.25 held *2 0.25 help *3 +TERM xyzzy *0");
  EXPECT_EQ(spell("@note:helo"), "*1 *3 +TERM helo *1 *2 0.5 hello");
  EXPECT_EQ(spell("@note:green"), "*0");
  EXPECT_EQ(spell("grxxn", "DISTANCE 2"), "*1 *3 +TERM grxxn *1 *2 0.25 green");
  EXPECT_EQ(spell("$q=>{$text:true}", "PARAMS 2 q (gren%tea DIALECT 2"),
            "*1 *3 +TERM gren *1 *2 0.25 green");
  EXPECT_THAT(spell("a", "DISTANCE 5"), StartsWith("-bad distance"));
  run({"HELLO", "3"});
  EXPECT_EQ(spell("gren"), "%1 +results %1 gren *1 %1 green ,0.25");
}

TEST_F(SearchWordLists, AWordIsRightIfAPlainOrAFoldedFieldHasIt) {
  check(R"(
    FT.CREATE i SCHEMA name TEXT FOLD note TEXT -> +OK
    HSET a name Crème note brûlée -> :2)");
  EXPECT_EQ(spell("crème creme brûlée"), "*0");
  EXPECT_EQ(spell("crèmme"), "*1 *3 +TERM cremme *1 *2 1 creme");
  check("FT.DICTADD d Häagen Crêpe -> :2");
  EXPECT_EQ(spell("Häagen", "TERMS EXCLUDE d"), "*0");
  EXPECT_EQ(spell("crêpes", "TERMS INCLUDE d"), "*1 *3 +TERM crepes *1 *2 0 Crêpe");
  EXPECT_EQ(spell("creme1", "DISTANCE 2"), "*1 *3 +TERM creme1 *1 *2 1 creme");
}

TEST_F(SearchWordLists, DictionariesAddAndExcludeWords) {
  add_keys();
  check(R"(
    FT.DICTADD d Helot hero hello hero -> :3
    FT.DICTADD d hero x -> :1
    FT.DICTDEL d x x helot -> :1
    FT.DICTDEL none x -> :0
    FT.DICTDUMP d -> *3 hello Helot hero)");
  EXPECT_EQ(spell("helo", "TERMS INCLUDE d"),
            "*1 *3 +TERM helo *5 *2 0.5 hello *2 0.25 held *2 0.25 help *2 0 Helot *2 0 hero");
  EXPECT_EQ(spell("hero HELOT", "TERMS EXCLUDE d"), "*0");
  check("FT.DICTADD signs c++ !!! -> :2");
  EXPECT_EQ(spell("c ☕", "TERMS EXCLUDE signs"), "*2 *3 +TERM c *0 *3 +TERM ☕ *0");
  EXPECT_EQ(spell("hero", "TERMS EXCLUDE none"), "-Dict does not exist: none");
}

TEST_F(SearchWordLists, ALongCheckSeesTheDictionaryOfItsStart) {
  add_keys();
  EXPECT_EQ(with_words({"FT.DICTADD", "d"}, 20'000, "w"), ":20000");
  const Words words = {"FT.SPELLCHECK", "i", "w123x", "DISTANCE", "3", "TERMS", "INCLUDE", "d"};
  const std::string expected = run_waiting(words);
  host.us_per_look = 600;
  Session& reader = connect();
  while (execute(reader, words) != Execution::kDone) tick();
  ASSERT_NE(reader.waits_for, nullptr);
  execute(*client, {"FT.DICTDEL", "d", "w9123"});
  execute(*client, {"FLUSHALL"});
  EXPECT_THAT(expected, HasSubstr("w9123\r\n"));
  EXPECT_TRUE(late_reply(reader) == expected);
}

TEST_F(SearchWordLists, RightsGoByTheIndexAndByTheDictionarysName) {
  add_keys();
  check(R"(
    FT.DICTADD secret tea -> :1
    ACL SETUSER u on nopass +@search ~p* %R~shared -> +OK
    ACL SETUSER other on nopass +@search ~q* -> +OK
    AUTH u x -> +OK
    FT.SYNUPDATE i g a b -> +OK
    FT.DICTADD p:words a -> :1
    FT.DICTDUMP shared -> *0
    FT.DICTADD shared a -> -NOPERM No permissions to access the dictionary 'shared')");
  for (const char* command :
       {"FT.DICTDUMP secret", "FT.DICTDEL secret tea", "FT.SPELLCHECK i tee TERMS INCLUDE secret"})
    EXPECT_THAT(ask(command), StartsWith("-NOPERM ")) << command;
  run({"AUTH", "other", "x"});
  for (const char* command : {"FT.SYNDUMP i", "FT.SYNUPDATE i g c", "FT.SPELLCHECK i tee",
                              "FT.EXPLAIN i tee", "FT.PROFILE i SEARCH QUERY te*"})
    EXPECT_THAT(ask(command), StartsWith("-NOPERM ")) << command;
}

}  // namespace
}  // namespace kvorum::server
