// FT.ALTER, aliases, FT.TAGVALS, and the life of cursors.
#include "tests/unit/node/search/search_fixture.h"

namespace kvorum::server {
namespace {

class IndexChanges : public SearchFixture {
 protected:
  IndexChanges() {
    check(R"(FT.CREATE i PREFIX 1 k SCHEMA t TAG -> +OK
HSET k1 t Red,blue n 1 -> :2
HSET k2 t red n 2 -> :2)");
  }
  std::string open_cursor(std::string_view options = {}, std::string_view index = "i") {
    const std::string reply =
        ask(base::concat("FT.AGGREGATE ", index, " * LOAD 1 n WITHCURSOR COUNT 1 ", options));
    EXPECT_TRUE(reply.starts_with("*2 *2 :2 *2 n 1 :")) << reply;
    return reply.substr(reply.rfind(':') + 1);
  }
};

TEST_F(IndexChanges, AlterAddsFieldsForOldKeysToo) {
  check(R"(FT.ALTER i SCHEMA ADD n NUMERIC SORTABLE -> +OK
FT.ALTER i SCHEMA ADD n TAG -> -Duplicate field in schema - n
FT._ALTERIFNX i SCHEMA ADD n TAG -> +OK
FT.ALTER i SCHEMA ADD NOINDEX x TAG -> -Invalid field type for field `NOINDEX`
FT.ALTER i SCHEMA DROP n TAG -> -Unknown action passed to ALTER SCHEMA
FT.ALTER j SCHEMA ADD n TAG -> -Unknown index name)");
  EXPECT_EQ(find("@t:{red} @n:[2 2]"), "k2");
  restart();
  EXPECT_EQ(find("@t:{red} @n:[1 1]"), "k1");
}

TEST_F(IndexChanges, ANewFieldMayBeNamedLikeAnOptionWithAValue) {
  check(R"(FT.ALTER i SCHEMA ADD separator TEXT WEIGHT 2 -> +OK
FT.ALTER i SCHEMA ADD weight AS grams NUMERIC -> +OK
HSET k9 separator comma weight 250 -> :2)");
  restart();
  EXPECT_EQ(find("@separator:comma @grams:[200 300]"), "k9");
}

TEST_F(IndexChanges, AnAliasStandsForItsIndex) {
  check(R"(FT.CREATE empty PREFIX 1 none SCHEMA t TAG -> +OK
FT.ALIASADD a i -> +OK
FT.SEARCH a * LIMIT 0 0 -> *1 :2
FT._LIST -> *2 +empty +i
FT.ALIASLIST empty -> *0
FT.ALIASLIST a -> -a: no such index
FT.ALIASADD a empty -> -Alias already exists
FT.ALIASADD b a -> -Unknown index name (or name is an alias itself)
FT.ALIASADD empty i -> -Alias conflicts with an existing index name
FT.CREATE a SCHEMA t TAG -> -Index already exists
FT.ALIASUPDATE a empty -> +OK
FT.ALIASDEL i -> -Alias does not exist)");
  restart();
  EXPECT_EQ(info("num_docs"), "2");
  check(R"(FT.SEARCH a * LIMIT 0 0 -> *1 :0
FT.ALIASADD b i -> +OK
FT.ALIASDEL b -> +OK
FT.SEARCH b * -> -b: no such index
FT.DROPINDEX a -> +OK
FT._LIST -> *1 +i
FT.ALIASDEL a -> -Alias does not exist
FT.ALIASADD a i -> +OK)");
}

TEST_F(IndexChanges, TagValuesAreThoseOfTheKeysNow) {
  check(R"(FT.TAGVALS i t -> *2 blue red
DEL k1 -> :1
FT.TAGVALS i t -> *1 red
FT.TAGVALS i n -> -No such field)");
}

TEST_F(IndexChanges, ACursorEndsWhenItIsReadDeletedOrIdle) {
  std::string cursor = open_cursor();
  EXPECT_EQ(ask("FT.CURSOR READ i " + cursor + " COUNT 5"), "*2 *2 :1 *2 n 2 :0");
  EXPECT_EQ(ask("FT.CURSOR READ i " + cursor), "-Cursor not found, id: " + cursor);
  cursor = open_cursor();
  EXPECT_EQ(ask("FT.CURSOR DEL i " + cursor), "+OK");
  EXPECT_EQ(ask("FT.CURSOR DEL i " + cursor), "-Cursor does not exist");
  check("FT.CURSOR DEL i x -> -Bad cursor ID");
  cursor = open_cursor("MAXIDLE 500");
  advance_ms(600);
  tick();
  EXPECT_EQ(ask("FT.CURSOR READ i " + cursor), "-Cursor not found, id: " + cursor);
  for (int i = 0; i < 128; ++i) open_cursor();
  check("FT.AGGREGATE i * WITHCURSOR -> -INDEX_CURSOR_LIMIT of 128 has been reached for an index");
  check("FT.DROPINDEX i -> +OK");
  for (int i = 0; i < 2; ++i, tick()) advance_ms(100);
  EXPECT_TRUE(node->index_upkeep().long_searches().cursors().empty());
}

TEST_F(IndexChanges, AWholeNumberMayHaveAPoint) {
  open_cursor("MAXIDLE 1500.0 TIMEOUT 5000.0");
  check(R"(FT.SEARCH i * NOCONTENT LIMIT 1.0 1.0 -> *2 :2 k2
FT.SEARCH i * TIMEOUT 1.5 -> -TIMEOUT requires a non negative integer
FT.SEARCH i * LIMIT 0 inf -> -LIMIT needs two numeric arguments
FT.AGGREGATE i * WITHCURSOR MAXIDLE -1
... -> -Bad arguments for MAXIDLE: Value is outside acceptable bounds)");
}

TEST_F(IndexChanges, ACursorOutlastsAMoveOfItsAliasAndAnAlter) {
  check("FT.ALIASADD a i -> +OK");
  const std::string first = open_cursor("", "a"), second = open_cursor();
  check(R"(FT.CREATE j SCHEMA t TAG -> +OK
FT.ALIASUPDATE a j -> +OK)");
  EXPECT_EQ(ask("FT.CURSOR READ a " + first + " COUNT 5"), "*2 *2 :1 *2 n 2 :0");
  check("FT.ALTER i SCHEMA ADD n NUMERIC -> +OK");
  EXPECT_EQ(ask("FT.CURSOR READ i " + second + " COUNT 5"), "*2 *2 :1 *2 n 2 :0");
}

TEST_F(IndexChanges, AUserNeedsTheRightsOfTheIndexBehindACursorOrAlias) {
  const std::string cursor = open_cursor();
  const std::string refused =
      "-NOPERM User does not have the required permissions to query the index";
  check(R"(FT.CREATE own PREFIX 1 own SCHEMA t TAG -> +OK
FT.ALIASADD a i -> +OK
ACL SETUSER u on nopass ~own* +@search -> +OK
AUTH u x -> +OK)");
  for (const std::string& command :
       Words{"FT.CURSOR READ own " + cursor, "FT.CURSOR DEL a " + cursor, "FT.AGGREGATE a *",
             "FT.TAGVALS a t", "FT.ALIASUPDATE a own", "FT.ALIASADD b i", "FT.ALIASDEL a",
             "FT.ALTER i SCHEMA ADD n TAG"}) {
    EXPECT_EQ(ask(command), refused) << command;
  }
}

}  // namespace
}  // namespace kvorum::server
