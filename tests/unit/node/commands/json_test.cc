// The JSON commands: replies, edge cases and limits. Paths and text are tested in tests/unit/json.
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "base/text.h"
#include "storage/types/document/document_indexes.h"
#include "tests/unit/node/scripted_fixture.h"

namespace kvorum::server {
namespace {

using JsonCommands = ScriptedFixture;

TEST_F(JsonCommands, SetAddsOnlyAtPlainPathsBelowAnObject) {
  check(R"(
    JSON.SET k $.a 1 -> -ERR new objects must be created at the root
    JSON.SET k $ {} XX -> nil
    JSON.SET k $ {} NX -> +OK
    JSON.SET k $ 1 NX -> nil
    JSON.SET k a [1.50] -> +OK
    JSON.SET k $.b 1 XX -> nil
    JSON.SET k $.b.c 1 -> nil
    JSON.SET k $.a.c 1 -> nil
    JSON.SET k $.a[1] 1 -> -ERR array index out of range
    JSON.SET k $..b 1 -> -ERR wrong static path: only names and indexes can add a member
    JSON.SET k $ [1,] -> -ERR expected value at line 1 column 4
    JSON.SET k $[0 1 -> -ERR invalid path: expected ']' at column 4
    JSON.SET k $ 1 NX XX -> -ERR syntax error
    JSON.SET k $ 1 FPHA FP8 -> -ERR invalid FPHA type
    JSON.SET k $.b [3.14159,1] FPHA fp16 -> +OK
    JSON.GET k -> {"a":[1.5],"b":[3.14,1.0]})");
}

TEST_F(JsonCommands, GetShapesItsReplyByTheKindOfPath) {
  check(R"(
    JSON.SET k . {"b":{"a":2},"a":1} -> +OK
    JSON.GET k $..a -> [1,2]
    JSON.GET k NOESCAPE ..a -> 1
    JSON.GET k $.x -> []
    JSON.GET k .x -> -ERR Path '.x' does not exist
    JSON.GET k a b.a a -> {"a":1,"b.a":2}
    JSON.GET k a $.x -> {"a":[1],"$.x":[]}
    JSON.GET k INDENT > NEWLINE / SPACE _ $.b -> [/>{/>>"a":_2/>}/]
    JSON.GET k FORMAT EXPAND $ -> -ERR FORMAT is not supported
    SET s 1 -> +OK
    JSON.GET s -> -WRONGTYPE Operation against a key holding the wrong kind of value
    JSON.MGET k s none $.a -> *3 [1] nil nil
    JSON.MGET k .x -> *1 nil)");
  EXPECT_EQ(run({"JSON.GET", "k", "$"}), "$21\r\n[{\"b\":{\"a\":2},\"a\":1}]\r\n");
  EXPECT_EQ(run({"EVAL", "return #redis.call('JSON.GET', KEYS[1], '$')", "1", "k"}), ":21\r\n");
}

TEST_F(JsonCommands, MsetSkipsAMissingParentAndChangesNothingAtAnError) {
  check(R"(
    JSON.MSET a $ {} b $ 1 a $.x [1] a $.x[0] 2 -> +OK
    JSON.MSET b $ 0 a $.y.z 1 b $ 1 -> +OK
    JSON.MSET b $ 2 a $.x[7] 1 -> -ERR array index out of range
    JSON.MSET b $ 2 a $.x [] a $.x[0] 1 -> -ERR array index out of range
    JSON.MSET b $ 2 c $ x -> -ERR expected value at line 1 column 1
    JSON.MSET b $ 2 c -> -ERR wrong number of arguments for 'json.mset' command
    JSON.MGET a b c . -> *3 {"x":[2]} 1 nil)");
}

TEST_F(JsonCommands, AnErrorOfMsetLeavesTheRestOfATransaction) {
  check(R"(
    JSON.SET k $ {"a":1,"r":[]} -> +OK
    MULTI -> +OK
    JSON.MSET k $.a 2 k $.r[9] 3 -> +QUEUED
    JSON.MSET k $.r [1] k $.r[0] 4 k $.b 5 -> +QUEUED
    EXEC -> *2 -ERR array index out of range +OK
    JSON.GET k -> {"a":1,"r":[4],"b":5})");
}

TEST_F(JsonCommands, AReplayedMsetFindsItsPathsBeforeItWritesAsInRedis) {
  check("JSON.SET k $ {} -> +OK");
  node->clock().set_replays(true);
  check(R"(JSON.MSET k $.n {} k $.n.b 2 k $.c 3 -> +OK
    JSON.GET k -> {"n":{},"c":3}
    JSON.MSET k $.x 1 k $.x 2 k $.n.b 4 -> +OK
    JSON.GET k -> {"n":{"b":4},"c":3,"x":1}
    JSON.MSET k $.n {} k $.n.b 5 k $.c 6 k $.c 7 -> +OK
    JSON.GET k -> {"n":{},"c":7,"x":1})");
}

TEST_F(JsonCommands, AnMsetThatChangesItsOwnMatchesIsNotReplayed) {
  check(R"(JSON.SET k $ [{"s":0,"t":0},{"s":1,"t":0}] -> +OK)");
  node->clock().set_replays(true);
  check(R"(JSON.MSET k $[0].s 10 k $[*].t 2 -> +OK
    JSON.GET k -> [{"s":10,"t":2},{"s":1,"t":2}])");
  EXPECT_THAT(ask("JSON.MSET k $[?(@.s==1)].s 3 k $[?(@.s==1)].t 4"),
              testing::HasSubstr("cannot be replayed"));
  EXPECT_THAT(ask("JSON.MSET k $ [1,2,3] k $[-1] 4"), testing::HasSubstr("cannot be replayed"));
}

TEST_F(JsonCommands, ASliceOfMillionsOfElementsIsDeleted) {
  std::string zeros = "[1";
  for (int i = 0; i < 4'400'000; ++i) zeros += ",0";
  ASSERT_EQ(run({"JSON.SET", "k", "$", zeros + ",2,3]"}), kOk);
  check(R"(
    JSON.DEL k $[1:-2] -> :4400000
    JSON.DEL k $[5:] -> :0
    JSON.GET k -> [1,2,3]
    JSON.DEL k $[-9:9] -> :3
    EXISTS k -> :0)");
}

TEST_F(JsonCommands, MergeClearAndDelete) {
  check(R"(
    JSON.MERGE k $ {"a":{"a":1},"b":2,"c":"s"} -> +OK
    JSON.MERGE k $ {"d":[1],"b":null,"a":{"e":3}} -> +OK
    JSON.MERGE k $.f 1.5 -> +OK
    JSON.GET k -> {"a":{"a":1,"e":3},"c":"s","d":[1],"f":1.5}
    JSON.DEL k $..a -> :1
    JSON.CLEAR k $.* -> :2
    JSON.CLEAR k $.* -> :0
    JSON.GET k -> {"c":"s","d":[],"f":0}
    JSON.FORGET k $.* -> :3
    EXISTS k -> :0)");
}

TEST_F(JsonCommands, ScalarsChangeOnlyWhereTheTypeFits) {
  check(R"(
    JSON.SET k $ [1,2.0,true,"é"] -> +OK
    JSON.NUMINCRBY k $.* 1 -> [2,3.0,null,null]
    JSON.NUMPOWBY k .* 2 -> 9.0
    JSON.NUMMULTBY k $[1,0] 9223372036854775807 -> -ERR numeric overflow
    JSON.NUMINCRBY k $.* true -> -ERR expected a number but found boolean
    JSON.TOGGLE k $[1,2] -> *2 nil :0
    JSON.TOGGLE k [2] -> true
    JSON.TOGGLE k . -> -ERR Path '.' does not exist or not a bool
    JSON.STRAPPEND k [3] "\n" -> :3
    JSON.GET k -> [4,9.0,true,"é\n"])");
}

TEST_F(JsonCommands, ArrayIndexesCountFromEitherEnd) {
  check(R"(
    JSON.SET k $ [] -> +OK
    JSON.ARRPOP k -> nil
    JSON.ARRAPPEND k $ 1 3.0 3 -> *1 :3
    JSON.ARRINSERT k . -2 {"a":1,"b":2} -> :4
    JSON.ARRINSERT k . 5 0 -> -ERR index out of bounds
    JSON.ARRINDEX k . 3 -> :3
    JSON.ARRINDEX k . 3 0 -1 -> :-1
    JSON.ARRINDEX k . {"b":2,"a":1} -9 0 -> :1
    JSON.ARRTRIM k . 2 -1 -> :2
    JSON.ARRPOP k $ 99 -> *1 3
    JSON.ARRPOP k . -9223372036854775808 -> 3.0
    JSON.ARRINSERT k . 0 7 -> :1
    JSON.ARRTRIM k . 1 1 -> :0
    JSON.GET k -> [])");
}

TEST_F(JsonCommands, DescribesValuesInBothProtocols) {
  check(R"(
    JSON.SET k $ {"a":[1,1.5,null,false],"s":"xy"} -> +OK
    JSON.TYPE k $.a.* -> *4 integer number null boolean
    JSON.ARRLEN k $.* -> *2 :4 nil
    JSON.STRLEN k s -> :2
    JSON.STRLEN k -> -WRONGTYPE wrong type of path value - expected string but found object
    JSON.OBJLEN k -> :2
    JSON.OBJLEN k x -> nil
    JSON.OBJKEYS k $ -> *1 *2 a s
    JSON.RESP k -> *5 +{ a *5 +[ :1 1.5 nil +false s xy
    JSON.DEBUG MEMORY k s -> :4)");
  run({"HELLO", "3"});
  check(R"(
    JSON.TYPE k $ -> *1 *1 object
    JSON.TYPE none -> *1 _
    JSON.NUMINCRBY k $.a[:3] 1 -> *3 :2 ,2.5 _
    JSON.NUMINCRBY k a[0] 1 -> *1 :3)");
}

TEST_F(JsonCommands, MissingKey) {
  check(R"(
    JSON.GET k $ -> nil
    JSON.RESP k $ -> nil
    JSON.DEL k -> :0
    JSON.DEBUG MEMORY k -> :0
    JSON.ARRLEN k -> nil
    JSON.ARRLEN k $ -> -ERR could not perform this operation on a key that doesn't exist
    JSON.ARRPOP k -> -ERR could not perform this operation on a key that doesn't exist)");
}

TEST_F(JsonCommands, EditsOfALongDocumentSurviveARestartAndKeepTheExpiry) {
  const std::string head = R"({"pad":")" + std::string(100000, 'x') + "\",";
  ASSERT_EQ(run({"JSON.SET", "k", "$", head + R"("a":[1],"b":1})"}), kOk);
  check(R"(
    PEXPIRE k 5000 -> :1
    JSON.ARRAPPEND k a 2 3 -> :3
    JSON.NUMINCRBY k $.a[1:] 10 -> [12,13]
    JSON.MSET k c {} k c.d 1 -> +OK
    JSON.DEL k b -> :1)");
  restart();
  EXPECT_TRUE(ask("JSON.GET k NOESCAPE") == head + R"("a":[1,12,13],"c":{"d":1}})");
  EXPECT_EQ(ask("JSON.SET k $ 1"), "+OK");
  EXPECT_EQ(ask("PTTL k"), ":5000");
}

TEST_F(JsonCommands, LimitsRefuseWithoutAChange) {
  std::string zeros = "[0";
  for (int i = 0; i < 1000; ++i) zeros += ",0";
  zeros += "]";
  ASSERT_EQ(run({"JSON.SET", "k", "$", zeros}), kOk);
  const std::string filler(100000, 'x');
  EXPECT_EQ(ask("JSON.SET k $.* \"" + filler + "\""),
            "-ERR the document would be longer than 64 MiB");
  EXPECT_EQ(ask("JSON.ARRAPPEND k $ " + std::string(128, '[') + std::string(128, ']')),
            "-ERR the document would be nested deeper than 128 levels");
  set_option("max-reply-bytes", "1mb");
  EXPECT_EQ(ask("JSON.GET k INDENT " + filler),
            "-ERR the reply would be larger than max-reply-bytes");
  EXPECT_EQ(ask("JSON.GET k"), zeros);
}

TEST_F(JsonCommands, ADocumentGrowsOnlyAsFarAsAStringAndMayAlwaysShrink) {
  const std::string element = '"' + std::string(600'000, 'x') + '"';
  check("JSON.SET k $ [] -> +OK");
  ASSERT_EQ(run({"JSON.ARRAPPEND", "k", ".", element, element, element}), ":3\r\n");
  set_option("max-bulk-bytes", "1mb");
  check(R"(
    JSON.ARRAPPEND k . 1 -> -ERR the document would be longer than max-bulk-bytes
    JSON.STRAPPEND k $[*] "y" -> -ERR the document would be longer than max-bulk-bytes
    JSON.DEL k $[0] -> :1
    JSON.ARRLEN k -> :2)");
}

TEST_F(JsonCommands, ADocumentLongerThanTheMemoryOfAllClientsGetsAnError) {
  ASSERT_EQ(run({"JSON.SET", "k", "$", '"' + std::string(2 << 20, 'x') + '"'}), kOk);
  set_option("memory-limit", "128mb");
  set_option("max-reply-bytes", "1mb");
  set_option("maxmemory-clients", "1mb");
  check("JSON.GET k -> -ERR the reply would be larger than max-reply-bytes");
}

TEST_F(JsonCommands, MergePatchesMatchesInsideOtherMatches) {
  check(R"(
    JSON.SET k $ {"b":{"b":1,"c":{"b":{}}}} -> +OK
    JSON.MERGE k $..b {"f":3} -> +OK
    JSON.GET k -> {"b":{"b":{"f":3},"c":{"b":{"f":3}},"f":3}})");
}

TEST_F(JsonCommands, AQuotedNameMayHaveAnyCharacter) {
  check("JSON.SET k $ {} -> +OK\nJSON.SET k $['\t\"ä'] 1 -> +OK");
  check(R"(JSON.GET k -> {"\t\"ä":1})");
}

TEST_F(JsonCommands, APatternThatVersionsOfRedisReadDifferentlyIsNotReplayed) {
  check(R"(JSON.SET k $ ["t1","t2","u3",0] -> +OK
    JSON.DEL k $[?(@=~"\\w2")] -> :1)");
  node->clock().set_replays(true);
  EXPECT_THAT(ask(R"(JSON.DEL k $[?(@=~"\\d")])"), testing::HasSubstr("cannot be replayed"));
  for (const char* pattern : {"$[0]", "'[a-z&&[^a]]'", "'a{'"})
    EXPECT_THAT(ask(base::concat("JSON.DEL k $[?(@=~", pattern, ")]")),
                testing::HasSubstr("cannot be replayed"));
  check(R"(JSON.DEL k $[?(@=~"^t")] -> :1
    JSON.GET k -> ["u3",0])");
}

TEST_F(JsonCommands, ADumpHasTheBytesOfRedis) {
  using std::string_literals::operator""s;
  check(R"(JSON.SET k $ {"a":1} -> +OK)");
  EXPECT_THAT(run({"DUMP", "k"}),
              testing::HasSubstr("\n\x07\x81\x45\xe2\x52\x38\xdf\x91\x2c\x03\x05\x07{\"a\":1}\0"s));
}

class LongDocuments : public ScriptedFixture {
 protected:
  void set_long(const std::string& key, int size = 5000) {
    std::string list = "[0", map = R"({"first":1)";
    for (int i = 1; i < size; ++i) {
      list += base::concat(R"(,{"id":)", i, R"(,"on":true})");
      map += base::concat(",\"m", i, R"(":{"v":"some words"})");
    }
    const std::string text = base::concat(R"({"n":9,"list":)", list, R"(],"map":)", map,
                                          R"(},"s":")", std::string(100'000, 'x'), "\"}");
    ASSERT_EQ(run({"JSON.SET", key, "$", text}), kOk);
  }
  size_t index_bytes() { return node->document_indexes().memory_bytes(); }
};

TEST_F(LongDocuments, EveryEditMakesAShortRecord) {
  set_long("k");
  node->keys().changes().set_max_record_bytes(300);
  check(R"(
    JSON.NUMINCRBY k $.n 1 -> [10]
    JSON.STRAPPEND k s "y\n" -> :100002
    JSON.ARRINSERT k list 2 7 8 -> :5002
    JSON.ARRTRIM k list 1000 -1001 -> :3002
    JSON.ARRPOP k list 0 -> {"id":998,"on":true}
    JSON.TOGGLE k $.list[0,-1].on -> *2 :0 :0
    JSON.DEL k $.list[?(@.id>2000)] -> :1999
    JSON.DEL k $.map['m1','m2','m4999'] -> :3
    JSON.CLEAR k $..m77 -> :1
    JSON.MERGE k $ {"v":1} -> +OK
    JSON.MERGE k $ {"gone":null} -> +OK
    JSON.MERGE k $ {"n":null,"map":{"m3":{"v":0},"a":1,"b":{"c":null}}} -> +OK
    JSON.MSET k $.v 2 k $.map.a 3 -> +OK)");
  const std::string_view expected = R"(
    JSON.OBJKEYS k -> *4 list map s v
    JSON.ARRLEN k list -> :1002
    JSON.OBJLEN k map -> :4999
    JSON.GET k $.list[0,-1] -> [{"id":999,"on":false},{"id":2000,"on":true}]
    JSON.GET k $.map['m2','m3','m77','a','b'] -> [{"v":0},{},3,{}])";
  check(expected);
  restart();
  check(expected);
}

TEST_F(LongDocuments, EachPartOfMsetInATransactionSeesTheEarlierOnes) {
  set_long("k");
  const std::string parts =
      "JSON.MSET k $.n 10 k $.s 0 k $.map.m9 [] k $.list[1,4000] [1] k $.map.x [2] "
      "k $.map.x[0] 3 k $.list[4000][0] 4";
  check(base::concat("MULTI -> +OK\n", parts, " k $.map.m9[0] 5 -> +QUEUED\n", parts,
                     " -> +QUEUED\nEXEC -> *2 -ERR array index out of range +OK"));
  check(R"(
    JSON.GET k $.list[1,4000] -> [[1],[4]]
    JSON.GET k $.map['m9','x'] -> [[],[3]]
    MULTI -> +OK
    JSON.MSET k $.n 1 k $.n 2 k $.n 3 k $ [0] k $[0] 6 -> +QUEUED
    EXEC -> *1 +OK
    JSON.GET k -> [6])");
}

TEST_F(LongDocuments, AMergeThatChangesNothingIsStillAWrite) {
  set_long("k");
  const storage::Lsn before = node->log().last().lsn;
  check(R"(JSON.MERGE k $.map {} -> +OK)");
  EXPECT_EQ(node->log().last().lsn, before.next());
}

TEST_F(LongDocuments, AnIndexCountsAsMemoryAndGoesWithItsDocument) {
  set_long("k");
  const size_t used = node->used_bytes();
  const std::string usage = ask("MEMORY USAGE k");
  EXPECT_EQ(ask("JSON.GET k").size(), node->keyspace().find(0, "k")->string().size());
  EXPECT_EQ(index_bytes(), 0u);
  check("JSON.GET k map.m4000.v -> \"some words\"");
  const size_t bytes = index_bytes();
  EXPECT_GT(bytes, 0u);
  EXPECT_EQ(node->used_bytes(), used + bytes);
  EXPECT_EQ(std::stoul(ask("MEMORY USAGE k").substr(1)), std::stoul(usage.substr(1)) + bytes);
  EXPECT_THAT(ask("INFO memory"), testing::HasSubstr(base::concat("mem_json_indexes:", bytes)));
  check(R"(
    COPY k other -> :1
    JSON.ARRPOP k list 0 -> 0
    JSON.ARRLEN other list -> :5000
    JSON.ARRLEN k list -> :4999
    DEL k other -> :2)");
  tick();
  EXPECT_EQ(index_bytes(), 0u);
}

TEST_F(LongDocuments, IndexesThatAreNotUsedMakeRoom) {
  set_option("maxmemory", "8mb");
  tick();
  for (int i = 0; i < 20; ++i) {
    set_long(base::concat(i));
    // Once the room is short, it takes up to 32 reads until an index is made.
    for (const int key : {i, 0}) {
      for (int read = 0; read < 32; ++read)
        check(base::concat("JSON.TYPE ", key, " map.m4000 -> object"));
    }
    tick();
    ASSERT_LE(index_bytes(), (8u << 20) / 32);
  }
  const auto bytes_of = [&](std::string_view key) {
    return storage::DocumentIndexes::memory_bytes_of(*node->keyspace().find(0, key));
  };
  EXPECT_GT(bytes_of("0"), 0u);
  EXPECT_EQ(bytes_of("1"), 0u);
  EXPECT_GT(bytes_of("19"), 0u);
}

TEST_F(JsonCommands, AbsentModulesAreRefusedByNameAndRulesMayNameThem) {
  EXPECT_THAT(ask("TS.GET k"), testing::EndsWith("(kvorum has no time series)"));
  check(R"(
    ACL SETUSER u on ~* +@all -@json -@search -ts.add +json.get -> +OK
    ACL DRYRUN u JSON.GET k -> +OK
    ACL DRYRUN u BF.ADD k a -> +OK)");
  EXPECT_THAT(ask("ACL DRYRUN u JSON.DEL k"), testing::HasSubstr("no permissions"));
}

}  // namespace
}  // namespace kvorum::server
