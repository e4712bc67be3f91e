// FT.ADD, FT.DEL, FT.GET and FT.MGET.
#include "tests/unit/node/search/search_fixture.h"

namespace kvorum::server {
namespace {

class DocumentsOfIndex : public SearchFixture {
 protected:
  DocumentsOfIndex() {
    check(R"(FT.CREATE i PREFIX 1 k SCHEMA w TEXT -> +OK
FT.ADD i k1 1.0 FIELDS w tea -> +OK)");
  }
};

TEST_F(DocumentsOfIndex, AddWritesAHash) {
  check(R"(HGETALL k1 -> *2 w tea
FT.ADD i k1 1 FIELDS w cup -> -Document already exists
FT.ADD i k2 1 REPLACE NOCREATE FIELDS w cup -> -Document does not exist
FT.ADD i k1 1 REPLACE PARTIAL LANGUAGE English FIELDS n 1 -> +OK
HMGET k1 w n -> *2 tea 1
EXPIRE k1 100 -> :1
FT.ADD i k1 1 REPLACE FIELDS w cup -> +OK
TTL k1 -> :-1)");
  restart();
  check("HGETALL k1 -> *2 w cup");
  EXPECT_EQ(find("cup"), "k1");
}

TEST_F(DocumentsOfIndex, ARefusedAddChangesNothing) {
  check(R"(SET k2 text -> +OK
FT.ADD i k2 0.5 REPLACE FIELDS w cup
... -> -WRONGTYPE Operation against a key holding the wrong kind of value
FT.ADD j k1 1 REPLACE FIELDS w cup -> -Unknown index name
FT.ADD i k1 x REPLACE FIELDS w cup -> -Could not parse document score
FT.ADD i k1 2 REPLACE FIELDS w cup -> -Score must be between 0 and 1
FT.ADD i k1 1 REPLACE FIELDS w -> -Fields must be specified in FIELD VALUE pairs
FT.ADD i k1 1 REPLACE -> -No field list found
FT.ADD i k1 1 NOSAVE FIELDS w cup -> -Unknown keyword `NOSAVE` provided
FT.ADD i k1 1 PAYLOAD p FIELDS w cup -> -ERR PAYLOAD is not supported by kvorum's search
FT.ADD i k1 1 LANGUAGE german FIELDS w cup
... -> -ERR a LANGUAGE other than the index's is not supported by kvorum's search
HGETALL k1 -> *2 w tea)");
}

TEST_F(DocumentsOfIndex, AScoreCountsAndIsNotShown) {
  check(R"(FT.ADD i k2 0.5 FIELDS w tea -> +OK
HGET k2 __score -> 0.5
FT.GET i k2 -> *2 w tea)");
  restart();
  EXPECT_EQ(info("score_field"), "__score");
  check(R"(FT.SEARCH i tea NOCONTENT WITHSCORES SCORER DOCSCORE -> *5 :2 k1 1 k2 0.5
FT.ADD i k2 1 REPLACE PARTIAL FIELDS n 1 -> +OK
HGET k2 __score -> 1)");
}

TEST_F(DocumentsOfIndex, GetShowsOnlyTheKeysOfTheIndex) {
  check(R"(HSET other w tea -> :1
SET k2 text -> +OK
FT.GET i k1 -> *2 w tea
FT.MGET i k1 other k2 k3 -> *4 *2 w tea nil nil nil
FT.MGET j k1 -> -Unknown Index name
PEXPIRE k1 10 -> :1)");
  advance_ms(20);
  check("FT.GET i k1 -> nil");
}

TEST_F(DocumentsOfIndex, DelDeletesTheKey) {
  check(R"(FT.DEL j k1 -> -Unknown Index name
FT.DEL i k1 -> :1
FT.DEL i k1 DD -> :0
HSET other w tea -> :1
SET k2 text -> +OK
FT.DEL i other -> :0
FT.DEL i k2 -> :0)");
  restart();
  check("EXISTS k1 -> :0");
}

TEST_F(DocumentsOfIndex, AUserNeedsTheRightsOfTheKeys) {
  check(R"(ACL SETUSER u on nopass ~k2 %R~k1 +@search -> +OK
AUTH u x -> +OK
FT.GET i k1 -> *2 w tea
FT.MGET i k1 k3 -> -NOPERM No permissions to access a key
FT.DEL i k1 -> -NOPERM No permissions to access a key
FT.ADD i k2 0.5 FIELDS w cup
... -> -NOPERM User does not have the required permissions to query the index
FT.ADD i k2 1 FIELDS w cup -> +OK)");
}

}  // namespace
}  // namespace kvorum::server
