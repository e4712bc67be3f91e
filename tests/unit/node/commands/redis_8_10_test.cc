// The commands of Redis 8.10, as its documentation describes them.
#include "tests/unit/node/scripted_fixture.h"

namespace kvorum::server {
namespace {

using Redis810 = ScriptedFixture;

TEST_F(Redis810, LmovemAnswersInTheOrderOfTheDestination) {
  check(R"(
    RPUSH a 1 2 3 4 5 6 7 8 9 -> :9
    LMOVEM a b LEFT LEFT COUNT 2 OBO -> *2 2 1
    LMOVEM a b LEFT LEFT COUNT 2 BULK -> *2 3 4
    LMOVEM a b RIGHT RIGHT EXACTLY 2 OBO -> *2 9 8
    LMOVEM a b RIGHT RIGHT EXACTLY 4 BULK -> nil
    LMOVEM a b RIGHT LEFT -> *1 7
    LMOVEM a b RIGHT RIGHT COUNT 4 BULK -> *2 5 6
    LRANGE b 0 -1 -> *9 7 3 4 2 1 9 8 5 6
    LMOVEM a b LEFT LEFT -> nil
    LMOVEM b a LEFT LEFT COUNT 2 -> -ERR syntax error
    LMOVEM b a LEFT LEFT COUNT 0 OBO -> -ERR count should be greater than 0
    SET a 1 -> +OK
    LMOVEM b a LEFT LEFT -> -WRONGTYPE Operation against a key holding the wrong kind of value
    LLEN b -> :9)");
}

TEST_F(Redis810, LmovemWithinAListKeepsItsExpiry) {
  check(R"(
    RPUSH k a b c -> :3
    EXPIRE k 100 -> :1
    LMOVEM k k LEFT LEFT EXACTLY 2 OBO -> *2 b a
    LMOVEM k k RIGHT RIGHT COUNT 9 OBO -> *3 c a b
    LMOVEM k k LEFT RIGHT COUNT 2 BULK -> *2 c a
    LRANGE k 0 -1 -> *3 b c a
    TTL k -> :100)");
}

TEST_F(Redis810, UnionsAndDifferencesAreCountedUpToALimit) {
  check(R"(
    SADD a 1 2 3 4 -> :4
    SADD b 4 5 6 -> :3
    SUNIONCARD 4 a b b none -> :6
    SUNIONCARD 2 a b APPROX LIMIT 5 -> :5
    SUNIONCARD 2 a b LIMIT 2 -> :2
    SDIFFCARD 2 a b LIMIT 0 -> :3
    SDIFFCARD 2 a b LIMIT 2 -> :2
    SDIFFCARD 2 none a -> :0
    SDIFFCARD 2 a b APPROX -> -ERR syntax error)");
}

TEST_F(Redis810, MaxcountIsSpentInTheOrderOfTheStreams) {
  for (const char* key : {"a", "b"}) {
    for (const char* id : {"1", "2"}) run({"XADD", key, id, "f", "v"});
    run({"XGROUP", "CREATE", key, "g", "0"});
  }
  const std::string three = "*2 *2 a *2 *2 1-0 *2 f v *2 2-0 *2 f v *2 b *1 *2 1-0 *2 f v";
  EXPECT_EQ(ask("XREAD MAXCOUNT 3 STREAMS a b 0 0"), three);
  EXPECT_EQ(ask("XREADGROUP GROUP g c COUNT 2 MAXCOUNT 3 STREAMS a b > >"), three);
  check(R"(
    XREADGROUP GROUP g c STREAMS a b > > -> *1 *2 b *1 *2 2-0 *2 f v
    XREADGROUP GROUP g c MAXCOUNT 1 STREAMS a b 0 0 -> *2 *2 a *1 *2 1-0 *2 f v *2 b *0
    XREAD COUNT 2 MAXCOUNT 1 STREAMS a 0 -> -ERR MAXCOUNT must be greater than or equal to COUNT
    XREAD MAXCOUNT 0 STREAMS a 0 -> -ERR MAXCOUNT must be a positive integer)");
}

}  // namespace
}  // namespace kvorum::server
