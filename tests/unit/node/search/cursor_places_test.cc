// A page that is lost between two nodes ends its cursor, so no retry skips rows.
#include "storage/disk/cluster_version.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class CursorPlacesTest : public ThreeNodes {
 protected:
  void start_with_rows() {
    start_three();
    say(*leads, {"FT.CREATE", "i", "SCHEMA", "t", "TAG"});
    for (const char* key : {"a", "b", "c", "d"}) say(*leads, {"HSET", key, "t", key});
  }
  static Words aggregate() {
    return {"FT.AGGREGATE", "i", "*", "LOAD", "1", "t", "WITHCURSOR", "COUNT", "1"};
  }
  static Words read_after(const std::string& reply) {
    const size_t colon = reply.rfind(':');
    return {"FT.CURSOR", "READ", "i", reply.substr(colon + 1, reply.size() - colon - 3)};
  }
  static Words in_script(Words prefix, const Words& command) {
    prefix.insert(prefix.end(), {"return redis.call(unpack(ARGV))", "0"});
    prefix.insert(prefix.end(), command.begin(), command.end());
    return prefix;
  }
  static std::string row(std::string_view tag) { return base::concat("$1\r\n", tag, "\r\n"); }
  void reset_links() {
    cut(leads->id, asked->id);
    cut(asked->id, leads->id);
    held.clear();
  }
  // Its reads need no answer of the leader before they are forwarded.
  TestClient& prefix_client() {
    TestClient& client = connect(*asked);
    ask(client, {"CLIENT", "CONSISTENCY", "prefix"});
    return client;
  }
};

TEST_F(CursorPlacesTest, NoRetrySkipsThePageThatALinkHasLost) {
  start_with_rows();
  for (const std::string_view way : {"alone", "MULTI", "MULTI ONCE", "EVAL", "EVAL_RO", "ONCE"}) {
    SCOPED_TRACE(way);
    const Words read = read_after(say(*asked, aggregate()));
    std::vector<Words> commands = {read};
    if (way == "MULTI") commands = {{"MULTI"}, read, {"EXEC"}};
    if (way == "MULTI ONCE") commands = {{"MULTI"}, {"ONCE", "1"}, read, {"EXEC"}};
    if (way.starts_with("EVAL")) commands = {in_script({std::string(way)}, read)};
    if (way == "ONCE") commands = {in_script({"ONCE", "2", "EVAL"}, read)};
    TestClient& client = prefix_client();
    held = {{leads->id, asked->id}};
    for (const Words& words : commands) client.send(words);
    run_ms(20);
    reset_links();
    EXPECT_THAT(all_replies(client), Not(HasSubstr(row("c"))));
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    for (Member* member : alive()) EXPECT_THAT(say(*member, read), StartsWith("-Cursor not found"));
  }
}

TEST_F(CursorPlacesTest, AReaderAtAnotherNodeWaitsForTheFateOfThePage) {
  start_with_rows();
  for (const bool arrives : {true, false}) {
    const Words read = read_after(say(*asked, aggregate()));
    TestClient& first = prefix_client();
    held = {{leads->id, asked->id}};
    first.send(read);
    run_ms(10);
    TestClient& second = send(*third, {read});
    run_ms(20);
    EXPECT_EQ(second.take(), "");
    if (!arrives) reset_links();
    held.clear();
    EXPECT_THAT(all_replies(first), HasSubstr(arrives ? row("b") : "-TIMEOUT"));
    EXPECT_THAT(all_replies(second), HasSubstr(arrives ? row("c") : "-Cursor not found"));
  }
}

TEST_F(CursorPlacesTest, ACursorWhosePagesHaveArrivedOutlivesAReset) {
  start_with_rows();
  const Words read = read_after(say(*asked, aggregate()));
  const std::string pages = all_replies(send(*asked, {read, read}));
  EXPECT_THAT(pages, testing::AllOf(HasSubstr(row("b")), HasSubstr(row("c"))));
  reset_links();
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_THAT(say(*asked, read), HasSubstr(row("d")));
}

TEST_F(CursorPlacesTest, AReadOnlyScriptAtAFollowerUsesTheLeadersCursors) {
  start_with_rows();
  const Words read = read_after(say(*asked, in_script({"EVAL_RO"}, aggregate())));
  EXPECT_THAT(say(*leads, read), HasSubstr(row("b")));
  EXPECT_THAT(say(*third, in_script({"EVAL_RO"}, read)), HasSubstr(row("c")));
  EXPECT_EQ(say(*asked, in_script({"EVAL_RO"}, {"FT.CURSOR", "DEL", "i", read.back()})), "+OK\r\n");
  EXPECT_THAT(say(*leads, read), StartsWith("-Cursor not found"));
}

TEST_F(CursorPlacesTest, NoDefinitionIsStoredThatTheLastReleaseCannotParse) {
  const uint32_t old = storage::kOldestRunningVersion;
  builds = {{1, old}, {2, old}, {3, old}};
  start_with_rows();
  EXPECT_THAT(say(*leads, {"FT.CREATE", "j", "SCHEMA", "t", "TEXT", "weight", "NUMERIC"}),
              HasSubstr("needs format version 17"));
  EXPECT_EQ(say(*leads, {"FT.CREATE", "j", "SCHEMA", "weight", "TEXT"}), "+OK\r\n");
  EXPECT_THAT(say(*leads, {"FT.ALTER", "j", "SCHEMA", "ADD", "phonetic", "TAG"}),
              HasSubstr("needs format version 17"));
  for (const Words& words :
       std::vector<Words>{{"FT.ALTER", "j", "SCHEMA", "ADD", "t", "TEXT", "FOLD"},
                          {"FT.CREATE", "k", "FILTER", "@n", "SCHEMA", "t", "TEXT"},
                          {"FT.CREATE", "k", "LANGUAGE_FIELD", "l", "SCHEMA", "t", "TEXT"},
                          {"FT.CREATE", "k", "SKIPINITIALSCAN", "SCHEMA", "t", "TEXT"},
                          {"FT.SYNUPDATE", "j", "g", "a"},
                          {"FT.DICTADD", "d", "a"}}) {
    EXPECT_THAT(say(*leads, words), HasSubstr("needs format version 17")) << words[2];
  }
  EXPECT_THAT(say(*leads, {"FT.SUGADD", "s", "a", "1"}),
              HasSubstr("suggestions need format version 17"));
  EXPECT_EQ(say(*leads, {"EXISTS", "s"}), ":0\r\n");
  EXPECT_EQ(say(*leads, {"FT.ALTER", "j", "SCHEMA", "ADD", "fold", "TAG"}), "+OK\r\n");
}

TEST_F(CursorPlacesTest, ANodeOfTheLastReleaseIsNotAskedForReceipts) {
  const uint32_t old = storage::kOldestRunningVersion;
  builds = {{1, old}, {2, old}, {3, old}};
  start_with_rows();
  const Words read = read_after(say(*asked, aggregate()));
  TestClient& first = prefix_client();
  held = {{leads->id, asked->id}};
  first.send(read);
  run_ms(10);
  EXPECT_THAT(ask(connect(*leads), read, 20), HasSubstr(row("c")));
}

}  // namespace
}  // namespace kvorum::server
