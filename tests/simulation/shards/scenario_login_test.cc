// Changes of users spread among shards without SHARD ALIGN.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>

#include "storage/log/wal.h"
#include "tests/simulation/shards/move_scenario.h"

namespace kvorum::simulation {
namespace {

void change_login(ShardScenario& story, size_t site, std::string_view command) {
  EXPECT_THAT(story.ask(site, command), testing::AnyOf("OK", "1")) << command;
  story.run_ms(1000);
}

bool admits_login(ShardScenario& story, size_t site, std::string_view login) {
  return story.ask(site, base::concat("AUTH ", login)) == "OK";
}

TEST(ShardLoginTest, AWithdrawnLoginWorksAtNoShard) {
  MoveScenario story({3, 3});
  change_login(story, kA, "ACL SETUSER app on >old");
  EXPECT_TRUE(admits_login(story, kB, "app old"));
  change_login(story, kB, "ACL SETUSER app resetpass >new");
  EXPECT_FALSE(admits_login(story, kA, "app old"));
  EXPECT_TRUE(admits_login(story, kA, "app new"));
  change_login(story, kA, "ACL DELUSER app");
  EXPECT_FALSE(admits_login(story, kB, "app new"));

  RegionClient a = story.client(kA);
  for (const char* command : {"CONFIG SET requirepass one", "CONFIG SET requirepass two"}) {
    EXPECT_EQ(a.ask(command), "OK");
    story.run_ms(1000);
  }
  EXPECT_FALSE(admits_login(story, kB, "one"));
  EXPECT_TRUE(admits_login(story, kB, "two"));
  EXPECT_EQ(a.ask("ACL SETUSER default nopass"), "OK");
  story.run_ms(1000);
  EXPECT_THAT(story.ask(kB, "DBSIZE"), StartsWith("-NOAUTH"));
}

TEST(ShardLoginTest, ShardsThatWereCutOffTakeEachOthersChanges) {
  MoveScenario story({3, 1});
  change_login(story, kA, "ACL SETUSER app on >old");
  change_login(story, kA, "ACL SETUSER guest on >word");
  story.isolate(kB);
  change_login(story, kA, "ACL SETUSER app resetpass >between");
  change_login(story, kA, "ACL SETUSER app resetpass >new");
  change_login(story, kB, "ACL DELUSER guest");
  story.fail_over(kA);
  story.reconnect();
  story.run_ms(15'000);
  for (const size_t site : {kA, kB}) {
    EXPECT_TRUE(admits_login(story, site, "app new"));
    EXPECT_FALSE(admits_login(story, site, "app old"));
    EXPECT_FALSE(admits_login(story, site, "guest word"));
  }
}

TEST(ShardLoginTest, AnEditedUserLineBringsNoWithdrawnLoginBack) {
  std::string right_at_b = "+get";
  MoveScenario story({1, 1}, [&](size_t site, server::Options& options) {
    const std::string right = site == kB ? right_at_b : std::string("+get");
    for (const char* name : {"app", "guest"})
      options.user_lines.push_back({{name, "on", ">old", right}, "simulation"});
  });
  change_login(story, kA, "ACL SETUSER app resetpass >new");
  change_login(story, kA, "ACL DELUSER guest");
  right_at_b = "+set";
  story.node(kB).crash();
  story.node(kB).start();
  story.run_ms(15'000);
  for (const size_t site : {kA, kB}) {
    EXPECT_TRUE(admits_login(story, site, "app new"));
    EXPECT_FALSE(admits_login(story, site, "app old"));
    EXPECT_FALSE(admits_login(story, site, "guest old"));
  }
}

TEST(ShardLoginTest, ARestartOfASingleNodeBringsNoOldPasswordBack) {
  MoveScenario story({1, 1});
  RegionClient a = story.client(kA);
  for (const char* command : {"CONFIG SET requirepass old", "CONFIG SET requirepass new"}) {
    EXPECT_EQ(a.ask(command), "OK");
    story.run_ms(1000);
  }
  story.node(kA).crash();
  story.node(kA).start();
  story.run_ms(15'000);
  for (const size_t site : {kA, kB}) {
    EXPECT_THAT(story.ask(site, "DBSIZE"), StartsWith("-NOAUTH"));
    EXPECT_FALSE(admits_login(story, site, "old"));
    EXPECT_TRUE(admits_login(story, site, "new"));
  }
}

TEST(ShardLoginTest, TurningAUserOffEndsItsConnectionsAtOtherShards) {
  MoveScenario story({1, 3});
  change_login(story, kA, "ACL SETUSER app on >word +@all");
  RegionClient app = story.client(kB);
  EXPECT_EQ(app.ask("AUTH app word"), "OK");
  change_login(story, kA, "ACL SETUSER app resetpass >new");
  EXPECT_EQ(app.ask("ACL WHOAMI"), "app");
  change_login(story, kA, "ACL SETUSER app off");
  EXPECT_NE(app.ask("ACL WHOAMI"), "app");
}

TEST(ShardLoginTest, AnEditedRequirepassBringsNoWithdrawnPasswordBack) {
  for (const int size : {1, 3}) {
    std::string in_files_of_b;
    MoveScenario story({3, size}, [&](size_t site, server::Options& options) {
      if (site == kB) options.requirepass = in_files_of_b;
    });
    RegionClient a = story.client(kA);
    for (const char* command : {"CONFIG SET requirepass new", "CONFIG SET requirepass third"}) {
      EXPECT_EQ(a.ask(command), "OK");
      story.run_ms(1000);
    }
    in_files_of_b = "new";
    for (const auto& node : story.site(kB).nodes()) {
      node->crash();
      node->start();
      story.run_ms(15'000);
      for (const size_t site : {kA, kB}) {
        EXPECT_FALSE(admits_login(story, site, "new")) << size;
        EXPECT_TRUE(admits_login(story, site, "third")) << size;
      }
    }
  }
}

TEST(ShardLoginTest, ASingleNodeKeepsItsFirstPasswordUntilItsFileHasANewOne) {
  std::string in_file_of_a;
  MoveScenario story({1, 1}, [&](size_t site, server::Options& options) {
    if (site == kA) options.requirepass = in_file_of_a;
  });
  change_login(story, kA, "CONFIG SET requirepass first");
  story.isolate(kB);
  const auto restart_a = [&] {
    story.node(kA).crash();
    story.node(kA).start();
    story.run_ms(5000);
  };
  restart_a();
  EXPECT_THAT(story.ask(kA, "DBSIZE"), StartsWith("-NOAUTH"));
  EXPECT_TRUE(admits_login(story, kA, "first"));
  in_file_of_a = "edited";
  restart_a();
  EXPECT_FALSE(admits_login(story, kA, "first"));
  EXPECT_TRUE(admits_login(story, kA, "edited"));
}

TEST(ShardLoginTest, AnEditedRequirepassReachesOtherShardsWhenItsOverlapEnds) {
  bool is_edited = false;
  MoveScenario story({3, 1}, [&](size_t site, server::Options& options) {
    if (site != kA || !is_edited) return;
    options.requirepass = "new";
    options.requirepass_overlap_s = 30;
  });
  change_login(story, kA, "CONFIG SET requirepass old");
  is_edited = true;
  story.node(kA).crash();
  story.node(kA).start();
  story.run_ms(15'000);
  EXPECT_TRUE(admits_login(story, kA, "new"));
  for (const size_t site : {kA, kB}) EXPECT_TRUE(admits_login(story, site, "old")) << site;
  EXPECT_FALSE(admits_login(story, kB, "new"));

  story.run_ms(30'000);
  for (const size_t site : {kA, kB}) {
    EXPECT_TRUE(admits_login(story, site, "new")) << site;
    EXPECT_FALSE(admits_login(story, site, "old")) << site;
  }
}

TEST(ShardLoginTest, AConcurrentChangeUndoesNoWithdrawal) {
  MoveScenario story({1, 1});
  for (const char* command :
       {"ACL SETUSER app on >word", "ACL SETUSER app >temp", "ACL SETUSER guest on >word"})
    change_login(story, kA, command);
  story.isolate(kB);
  change_login(story, kA, "ACL SETUSER app <temp");
  change_login(story, kA, "ACL DELUSER guest");
  change_login(story, kB, "ACL SETUSER app +set");
  change_login(story, kB, "ACL SETUSER guest +set");
  story.reconnect();
  story.run_ms(15'000);
  for (const size_t site : {kA, kB}) {
    EXPECT_FALSE(admits_login(story, site, "app temp"));
    EXPECT_FALSE(admits_login(story, site, "guest word"));
  }

  change_login(story, kA, "SHARD ALIGN");
  change_login(story, kB, "ACL SETUSER app >from-b");
  change_login(story, kA, "ACL SETUSER guest on >from-a");
  EXPECT_TRUE(admits_login(story, kA, "app from-b"));
  EXPECT_TRUE(admits_login(story, kB, "guest from-a"));
}

TEST(ShardLoginTest, AShardYieldsToAWithdrawalOnlyIfItsOwnHolds) {
  MoveScenario story({1, 1});
  change_login(story, kA, "ACL SETUSER app on >kept >one >two");
  story.isolate(kB);
  change_login(story, kA, "ACL SETUSER app <one");
  change_login(story, kB, "ACL SETUSER app <two");
  story.reconnect();
  story.run_ms(15'000);
  change_login(story, kA, "ACL SETUSER app +get");
  EXPECT_FALSE(admits_login(story, kA, "app one"));
  EXPECT_FALSE(admits_login(story, kB, "app two"));

  change_login(story, kA, "ACL SETUSER app <two");
  EXPECT_FALSE(admits_login(story, kB, "app one"));
  EXPECT_TRUE(admits_login(story, kB, "app kept"));
}

TEST(ShardLoginTest, AUserThatWasMadeDifferentStaysSo) {
  MoveScenario story({1, 1});
  story.allow_differences(kB);
  change_login(story, kB, "ACL SETUSER app on >own");
  change_login(story, kA, "ACL SETUSER app on >one");
  story.allow_differences(kB, false);
  change_login(story, kA, "ACL SETUSER app >two");
  change_login(story, kA, "ACL SETUSER guest on >word");
  EXPECT_FALSE(admits_login(story, kA, "app own"));
  EXPECT_FALSE(admits_login(story, kB, "app two"));
  EXPECT_TRUE(admits_login(story, kB, "guest word"));
}

TEST(ShardLoginTest, ARestoredShardBringsNoWithdrawnLoginBack) {
  MoveScenario story({1, 1});
  change_login(story, kB, "ACL SETUSER app on >old");
  change_login(story, kB, "ACL SETUSER guest on >word");
  EXPECT_EQ(story.ask(kB, "BACKUP /backup"), "OK");
  change_login(story, kA, "ACL SETUSER app resetpass >new");
  change_login(story, kA, "ACL DELUSER guest");
  story.restart_with(kB, story.copy_files(kB, "/backup"));
  EXPECT_EQ(story.ask(kA, "SHARD DETACH"), "OK");
  story.run_ms(2000);
  story.create();
  change_login(story, kB, "ACL SETUSER app +get");
  change_login(story, kB, "ACL SETUSER guest +get");
  EXPECT_TRUE(admits_login(story, kA, "app new"));
  EXPECT_FALSE(admits_login(story, kA, "app old"));
  EXPECT_FALSE(admits_login(story, kA, "guest word"));
}

TEST(ShardLoginTest, AChangeOfOneUserLogsNoMoreAmongManyUsers) {
  MoveScenario story({1, 1});
  RegionClient admin = story.client(kA);
  int users = 0;
  const auto logged_bytes = [&](size_t site) {
    return story.node(site).node()->log().wal().appended_bytes();
  };
  // Returns by how much each shard's log has grown.
  const auto add_users = [&] {
    const uint64_t at_a = logged_bytes(kA), at_b = logged_bytes(kB);
    for (int i = 0; i < 100; ++i) {
      EXPECT_EQ(admin.ask(base::concat("ACL SETUSER user-", ++users, " on >word")), "OK");
      story.run_ms(100);
    }
    return std::array{logged_bytes(kA) - at_a, logged_bytes(kB) - at_b};
  };
  const auto first = add_users();
  add_users();
  const auto third = add_users();
  for (const size_t site : {kA, kB}) EXPECT_LT(third[site], first[site] * 3 / 2) << site;
  story.run_ms(1000);
  EXPECT_TRUE(admits_login(story, kB, base::concat("user-", users, " word")));
}

}  // namespace
}  // namespace kvorum::simulation
