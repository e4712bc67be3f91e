// CONFIG SET of options that are the cluster's, and the option appear-as-master.
#include "server/engine/option_changes.h"
#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::Each;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class SharedOptionsTest : public ClusterFixture {
 protected:
  using Words = std::vector<std::string>;

  void begin(const std::vector<std::pair<std::string, std::string>>& settings = {}) {
    start(3, settings);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    run_ms(100);
  }
  std::string say(Member& member, const Words& words) { return ask(connect(member), words); }
  // All replies to a pipeline.
  std::string say_all(Member& member, const std::vector<Words>& commands) {
    TestClient& client = connect(member);
    for (const Words& words : commands) client.send(words);
    client.send({"ECHO", "end"});
    EXPECT_TRUE(wait_for([&] { return client.output().ends_with(bulk_of("end")); }));
    const std::string replies = client.take();
    return replies.substr(0, replies.rfind(bulk_of("end")));
  }
  static std::string bulk_of(std::string_view text) {
    return base::concat("$", text.size(), "\r\n", text, "\r\n");
  }
  static std::string value_at(Member& member, std::string_view name) {
    return member.options.get(*OptionTable::find(name));
  }
  std::vector<std::string> values(std::string_view name) {
    run_ms(100);
    std::vector<std::string> all;
    for (Member* member : alive()) all.push_back(value_at(*member, name));
    return all;
  }
  // A new process reads its configuration again, which has this maxmemory.
  void restart_with(Member& member, std::string_view maxmemory) {
    kill(member);
    set(member, "maxmemory", maxmemory);
    open(member);
  }
};

TEST_F(SharedOptionsTest, WritesOnTheSameConnectionObeyWhatAFollowerWasTold) {
  begin();
  EXPECT_THAT(say_all(follower(), {{"SET", "k", "v"},
                                   {"CONFIG", "SET", "maxmemory", "1"},
                                   {"SET", "k", "w"},
                                   {"CONFIG", "SET", "maxmemory", "0"},
                                   {"SET", "k", "x"}}),
              AllOf(StartsWith("+OK\r\n+OK\r\n-OOM "), EndsWith("\r\n+OK\r\n+OK\r\n")));
  EXPECT_THAT(say_all(follower(), {{"CONFIG", "SET", "min-slaves-to-write", "3"},
                                   {"SET", "k", "w"},
                                   {"CONFIG", "SET", "min-replicas-to-write", "0"},
                                   {"SET", "k", "x"}}),
              AllOf(StartsWith("+OK\r\n-NOREPLICAS "), EndsWith("\r\n+OK\r\n+OK\r\n")));
  std::vector<Words> commands = {{"CONFIG", "SET", "stream-node-max-entries", "2"}};
  commands.insert(commands.end(), 5, {"XADD", "s", "*", "f", "v"});
  commands.push_back({"XTRIM", "s", "MAXLEN", "~", "1"});
  EXPECT_THAT(say_all(follower(), commands), EndsWith(":4\r\n"));
  EXPECT_EQ(say(follower(), {"CONFIG", "SET", "lua-time-limit", "77"}), kOk);
  EXPECT_THAT(values("busy-reply-threshold"), Each("77"));
}

TEST_F(SharedOptionsTest, ConfigGetAndInfoShowTheValueRightAfterwards) {
  begin();
  Member& asked = follower();
  TestClient& client = connect(asked);
  asked.disk_stuck = true;
  for (const std::string value : {"100000000", "200000000"}) {
    EXPECT_EQ(
        say_all(asked, {{"CONFIG", "SET", "maxmemory", value}, {"CONFIG", "GET", "maxmemory"}}),
        base::concat("+OK\r\n*2\r\n", bulk_of("maxmemory"), bulk_of(value)));
  }
  EXPECT_THAT(ask(client, {"INFO", "everything"}),
              AllOf(HasSubstr("\r\nmaxmemory:200000000\r\n"),
                    HasSubstr("\r\ncluster_options:maxmemory\r\n")));
}

TEST_F(SharedOptionsTest, BothKindsCountAsOneCommand) {
  begin();
  EXPECT_EQ(say(follower(), {"CONFIG", "SET", "maxmemory", "0"}), kOk);
  EXPECT_EQ(say(follower(), {"CONFIG", "SET", "timeout", "0"}), kOk);
  EXPECT_THAT(say(follower(), {"INFO", "commandstats"}), HasSubstr("cmdstat_config|set:calls=2,"));
}

TEST_F(SharedOptionsTest, TheLogWinsOverAnUnchangedFileUntilNodesAreGivenTheirOwnValuesBack) {
  begin();
  Member& member = follower();
  EXPECT_EQ(say(member, {"CONFIG", "SET", "maxmemory", "7000000"}), kOk);
  EXPECT_THAT(member.host.log_lines, Not(Contains(HasSubstr("overrides"))));
  EXPECT_EQ(say(member, {"SAVE"}), kOk);
  restart_with(member, "5000000");
  ASSERT_TRUE(wait_for([&] {
    return std::ranges::any_of(member.host.log_lines,
                               testing::Matches(HasSubstr("applied: maxmemory")));
  }));
  EXPECT_THAT(values("maxmemory"), testing::Each("5000000"));
  EXPECT_EQ(say(member, {"CONFIG", "SET", "maxmemory", "7000000"}), kOk);
  restart_with(member, "5000000");
  run_ms(1000);
  EXPECT_EQ(value_at(member, "maxmemory"), "7000000");
  EXPECT_THAT(
      member.host.log_lines,
      Contains(HasSubstr("maxmemory 7000000, which overrides this node's own value 5000000")));
  EXPECT_EQ(say(member, {"CONFIG", "SET", "maxmemory", "8000000"}), kOk);
  EXPECT_EQ(say(member, {"CONFIG", "SET", "maxmemory", "OWN"}), kOk);
  EXPECT_THAT(say(member, {"INFO", "quorum"}), HasSubstr("cluster_options:none\r\n"));
  EXPECT_THAT(values("maxmemory"), testing::UnorderedElementsAre("5000000", "0", "0"));
}

TEST_F(SharedOptionsTest, OptionsOfTheNodeInTheSameCommandStayAtTheAskedNodeAndOutOfTheLog) {
  begin();
  Member& asked = follower();
  const std::string own_id = std::to_string(asked.id.value());
  EXPECT_EQ(
      say(asked, {"CONFIG", "SET", "masterauth", "sesame", "maxmemory-samples", "9", "id", own_id}),
      kOk);
  EXPECT_THAT(values("maxmemory-samples"), Each("9"));
  for (Member* member : alive()) {
    EXPECT_EQ(value_at(*member, "masterauth"), member == &asked ? "sesame" : "");
    const std::string& directory = member->options.values().data_dir;
    std::string files;
    const auto names = member->host.disk.list(directory);
    for (const std::string& name : *names) {
      files += member->host.disk.contents(base::concat(directory, "/", name));
    }
    EXPECT_NE(files.find("maxmemory-samples 9\n"), std::string::npos);
    EXPECT_EQ(files.find("sesame"), std::string::npos);
  }
}

TEST_F(SharedOptionsTest, AMistakeChangesNothing) {
  begin();
  for (Member* member : {leader(), &follower()}) {
    for (const Words& more : {Words{"timeout", "x"},
                              {"timeout", "own"},
                              {"port", "1"},
                              {"id", "9"},
                              {"nothing", "1"},
                              {"lfu-log-factor", "-1"},
                              {"maxmemory-samples", "8"},
                              {"timeout"}}) {
      Words words = {"CONFIG", "SET", "maxmemory-samples", "9", "maxclients", "77"};
      words.insert(words.end(), more.begin(), more.end());
      EXPECT_THAT(say(*member, words), StartsWith("-ERR ")) << more[0];
    }
  }
  EXPECT_THAT(values("maxmemory-samples"), Each("5"));
  EXPECT_THAT(values("maxclients"), Each("10000"));
}

TEST_F(SharedOptionsTest, ARefusedOomScoreIsReportedAndChangesNothing) {
  begin({{"oom-score-adj", "yes"}});
  const Words set = {"CONFIG", "SET", "maxmemory-samples", "9", "oom-score-adj-values", "-5 0 0"};
  for (Member* member : {leader(), &follower()}) {
    EXPECT_THAT(say(*member, set), AllOf(StartsWith("-ERR "), HasSubstr("Permission denied")));
    EXPECT_THAT(say_all(*member, {{"MULTI"}, set, {"EXEC"}}), HasSubstr("Permission denied"));
    EXPECT_THAT(say_all(*member, {{"MULTI"}, {"SET", "k", "v"}, set, {"EXEC"}}), HasSubstr("ERR"));
  }
  EXPECT_THAT(values("maxmemory-samples"), Each("5"));
  EXPECT_THAT(values("oom-score-adj-values"), Each("0 200 800"));
}

TEST_F(SharedOptionsTest, AnAllowedOomScoreIsSetOnlyIfTheLeaderAnswersOk) {
  begin();
  Member& asked = follower();
  EXPECT_EQ(say(asked, {"CONFIG", "SET", "maxmemory-samples", "9", "oom-score-adj", "yes"}), kOk);
  EXPECT_EQ(value_at(asked, "oom-score-adj"), "yes");
  for (Member* member : alive()) {
    if (member != &asked) kill(*member);
  }
  run_ms(2000);
  EXPECT_THAT(
      say(asked, {"CONFIG", "SET", "maxmemory-samples", "8", "oom-score-adj-values", "7 0 0"}),
      StartsWith("-"));
  EXPECT_EQ(asked.host.oom_scores, "0 200 800");
}

TEST_F(SharedOptionsTest, WithoutALeaderOnlyOptionsOfTheNodeCanBeSet) {
  begin();
  Member& alone = follower();
  isolate(alone);
  run_ms(3000);
  EXPECT_THAT(say(alone, {"CONFIG", "SET", "maxmemory", "1", "timeout", "9"}),
              StartsWith("-CLUSTERDOWN "));
  EXPECT_THAT(values("maxmemory"), Each("0"));
  EXPECT_THAT(values("timeout"), Each("0"));
  EXPECT_EQ(say(alone, {"CONFIG", "SET", "timeout", "9"}), kOk);
}

TEST_F(SharedOptionsTest, WhatHoldsBackWritesDoesNotHoldItBack) {
  begin({{"write-quorum", "all"}, {"follower-writes", "readonly"}, {"min-replicas-to-write", "2"}});
  kill(follower());
  run_ms(1500);
  for (Member* member : alive()) {
    EXPECT_EQ(say(*member, {"CLIENT", "PAUSE", "100000", "WRITE"}), kOk);
  }
  EXPECT_EQ(say(follower(), {"CONFIG", "SET", "lfu-log-factor", "1"}), kOk);
  EXPECT_EQ(say(*leader(), {"CONFIG", "SET", "lfu-log-factor", "2"}), kOk);
  set(follower(), "follower-writes", "redirect");
  EXPECT_EQ(say_all(follower(),
                    {{"CLIENT", "CAPA", "redirect"}, {"CONFIG", "SET", "lfu-log-factor", "3"}}),
            "+OK\r\n+OK\r\n");
  EXPECT_THAT(values("lfu-log-factor"), Each("3"));
}

TEST_F(SharedOptionsTest, ATransactionThatOnlySetsOptionsIsNotHeldBackEither) {
  begin({{"follower-writes", "readonly"}, {"min-replicas-to-write", "3"}});
  Member& asked = follower();
  EXPECT_EQ(say_all(asked, {{"MULTI"},
                            {"CONFIG", "SET", "min-replicas-to-write", "1", "timeout", "99"},
                            {"EXEC"}}),
            "+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n");
  EXPECT_THAT(values("min-replicas-to-write"), Each("1"));
  EXPECT_EQ(value_at(asked, "timeout"), "99");
  EXPECT_EQ(value_at(*leader(), "timeout"), "0");
}

TEST_F(SharedOptionsTest, ItHoldsForTheRestOfItsTransactionAndIsTakenBackWithIt) {
  begin();
  EXPECT_THAT(say_all(follower(), {{"MULTI"},
                                   {"CONFIG", "SET", "set-max-intset-entries", "1"},
                                   {"SADD", "s", "1", "2"},
                                   {"OBJECT", "ENCODING", "s"},
                                   {"EXEC"}}),
              EndsWith(bulk_of("listpack")));
  EXPECT_THAT(say_all(follower(), {{"MULTI"},
                                   {"CONFIG", "SET", "max-record-bytes", "1mb"},
                                   {"SET", "k", std::string(2 << 20, 'v')},
                                   {"EXEC"}}),
              HasSubstr("-EXECABORT "));
  EXPECT_THAT(values("max-record-bytes"), Each("1073741824"));
}

TEST_F(SharedOptionsTest, ItIsSentToTheNextLeader) {
  begin();
  Member& asked = follower();
  Member& old = *leader();
  held.push_back({asked.id, old.id});
  TestClient& client = connect(asked);
  client.send({"CONFIG", "SET", "lfu-decay-time", "4", "timeout", "99"});
  run_ms(10);
  kill(old);
  ASSERT_TRUE(wait_for([&] { return !client.output().empty(); }));
  EXPECT_EQ(client.take(), kOk);
  EXPECT_THAT(values("lfu-decay-time"), Each("4"));
  for (Member* member : alive()) {
    EXPECT_EQ(value_at(*member, "timeout"), member == &asked ? "99" : "0");
  }
}

TEST_F(SharedOptionsTest, TheLastMemberOfAClusterCanStillChangeWhatItsLogHas) {
  begin();
  Member& last = *leader();
  EXPECT_EQ(say(last, {"CONFIG", "SET", "maxmemory", "7000000"}), kOk);
  for (Member* member : everyone()) {
    if (member == &last) continue;
    ASSERT_EQ(say(last, {"MEMBER", "REMOVE", std::to_string(member->id.value())}), kOk);
    kill(*member);
  }
  EXPECT_EQ(say(last, {"CONFIG", "SET", "maxmemory", "8000000"}), kOk);
  restart_with(last, "0");
  EXPECT_THAT(values("maxmemory"), Each("8000000"));
  EXPECT_EQ(say(last, {"CONFIG", "SET", "maxmemory", "own"}), kOk);
  EXPECT_THAT(values("maxmemory"), Each("0"));
}

TEST_F(SharedOptionsTest, AStandaloneNodeLogsNothing) {
  start(1);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  const storage::Position before = leader()->node->log().last();
  EXPECT_EQ(say(*leader(), {"CONFIG", "SET", "maxmemory", "7000000"}), kOk);
  EXPECT_EQ(leader()->node->log().last(), before);
}

TEST_F(SharedOptionsTest, OptionsOfRegionsHoldOnEveryNodeExceptTheSecret) {
  begin();
  EXPECT_EQ(say(follower(), {"CONFIG", "SET", "region-sources", "a:1,b:2", "region-secret", "s"}),
            kOk);
  EXPECT_THAT(values("region-sources"), Each("a:1 b:2"));
  EXPECT_EQ(follower().options.values().region_secret, "s");
  EXPECT_EQ(leader()->options.values().region_secret, "");
  EXPECT_EQ(say(follower(), {"CONFIG", "SET", "region-sources", ""}), kOk);
  EXPECT_THAT(values("region-sources"), Each(""));
}

TEST_F(SharedOptionsTest, TheAskedNodeWarnsOfWhatHasNoMeaning) {
  begin();
  EXPECT_EQ(say(follower(), {"CONFIG", "SET", "rdbchecksum", "no", "maxmemory", "7000000"}), kOk);
  EXPECT_THAT(follower().host.log_lines, Contains(EndsWith("no effect in kvorum: rdbchecksum")));
}

TEST(SharedOptionList, HasNoSecretAndNothingThatNeedsARestart) {
  for (const Option& option : OptionTable::options()) {
    EXPECT_TRUE(!is_shared(option) || (option.changeable && !option.secret)) << option.name;
  }
}

using AppearAsMasterTest = SharedOptionsTest;

TEST_F(AppearAsMasterTest, AFollowerSaysMasterOnlyWithTheOption) {
  begin();
  Member& asked = follower();
  EXPECT_THAT(say(asked, {"ROLE"}), StartsWith("*5\r\n$5\r\nslave\r\n"));
  EXPECT_THAT(say(asked, {"HELLO", "2"}), HasSubstr(bulk_of("replica")));
  EXPECT_EQ(say(asked, {"CONFIG", "SET", "appear-as-master", "yes"}), kOk);
  EXPECT_THAT(say(asked, {"ROLE"}),
              AllOf(StartsWith("*3\r\n$6\r\nmaster\r\n"), EndsWith("*0\r\n")));
  EXPECT_THAT(say(asked, {"HELLO", "2"}), HasSubstr(bulk_of("master")));
  EXPECT_THAT(say(asked, {"INFO"}),
              AllOf(HasSubstr("\r\nrole:master\r\nconnected_slaves:0\r\n"),
                    Not(HasSubstr("master_host")), HasSubstr("\r\nnode_role:follower\r\n")));
  EXPECT_THAT(values("appear-as-master"), testing::UnorderedElementsAre("yes", "no", "no"));
}

}  // namespace
}  // namespace kvorum::server
