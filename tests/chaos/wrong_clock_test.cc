// Real nodes whose wall clocks are stepped: keys expire on time all the same.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "base/text.h"
#include "tests/chaos/wall_clock.h"
#include "tests/integration/cluster_process.h"

namespace kvorum::chaos {
namespace {

using integration::Client;
using integration::ClusterProcess;
using integration::eventually;

constexpr int kExpiringKeys = 100;

void sleep_ms(int64_t ms) { std::this_thread::sleep_for(std::chrono::milliseconds(ms)); }

int64_t number(const std::string& text) { return base::parse_integer<int64_t>(text).value_or(-9); }

class WrongClockTest : public testing::Test {
 protected:
  void start(int nodes) {
    std::vector<integration::Surroundings> surroundings;
    for (int i = 1; i <= nodes; ++i) {
      clocks_.push_back(std::make_unique<WallClock>(directory_.file(base::concat("clock-", i))));
      surroundings.emplace_back().environment = clocks_.back()->environment();
    }
    cluster_ = std::make_unique<ClusterProcess>(surroundings, ClusterProcess::Flags{},
                                                ClusterProcess::Links::kDirect);
    ASSERT_TRUE(cluster_->start()) << cluster_->logs();
  }
  WallClock& clock(int node) { return *clocks_[static_cast<size_t>(node - 1)]; }

  void write_keys_for_an_hour() {
    const std::unique_ptr<Client> client = cluster_->connect(cluster_->leader());
    ASSERT_NE(client, nullptr);
    for (int i = 0; i < kExpiringKeys; ++i) {
      ASSERT_EQ(client->ask({"SET", base::concat("key", i), "v", "EX", "3600"}), "OK");
    }
  }
  void expect_keys() {
    for (int node = 1; node <= cluster_->size(); ++node) {
      if (!cluster_->runs(node)) continue;
      const std::unique_ptr<Client> client = cluster_->connect(node);
      ASSERT_NE(client, nullptr);
      for (int i = 0; i < kExpiringKeys; ++i) {
        const std::string key = base::concat("key", i);
        ASSERT_EQ(client->ask({"GET", key}), "v") << key << " at node " << node;
        const int64_t left_s = number(client->ask({"TTL", key}));
        ASSERT_GT(left_s, 3600 - 200) << key << " at node " << node;
        ASSERT_LE(left_s, 3600) << key << " at node " << node;
      }
    }
  }
  // PX and EXAT expire keys on time, at every node.
  void expect_time_is_right() {
    for (int node = 1; node <= cluster_->size(); ++node) {
      if (!cluster_->runs(node)) continue;
      const std::unique_ptr<Client> client = cluster_->connect(node);
      ASSERT_NE(client, nullptr);
      const int64_t at_s = true_ms() / 1000 + 100;
      ASSERT_EQ(client->ask({"SET", "at", "v", "EXAT", std::to_string(at_s)}), "OK");
      const int64_t left_ms = number(client->ask({"PTTL", "at"}));
      EXPECT_NEAR(static_cast<double>(left_ms), static_cast<double>(at_s * 1000 - true_ms()), 2000)
          << "at node " << node;
      const int64_t set_ms = true_ms();
      ASSERT_EQ(client->ask({"SET", "short", "v", "PX", "1500"}), "OK");
      ASSERT_TRUE(eventually([&] { return client->ask({"GET", "short"}) != "v"; }));
      EXPECT_GE(true_ms() - set_ms, 1500 - 100) << "at node " << node;
      EXPECT_LT(true_ms() - set_ms, 10'000) << "at node " << node;
    }
  }

  integration::TemporaryDirectory directory_;
  std::vector<std::unique_ptr<WallClock>> clocks_;
  std::unique_ptr<ClusterProcess> cluster_;
};

// This happened to an operator: all keys with an hour to live were gone on all nodes.
TEST_F(WrongClockTest, ALeadersClockTwoHoursAheadExpiresNoKey) {
  ASSERT_NO_FATAL_FAILURE(start(3));
  write_keys_for_an_hour();
  const int leader = cluster_->leader();
  clock(leader).shift(2 * kHourMs);
  sleep_ms(1500);
  expect_keys();
  clock(leader).shift(0);
  expect_keys();
  expect_time_is_right();
}

TEST_F(WrongClockTest, OnePermanentlyWrongClockExpiresNoKeyWhoeverLeads) {
  ASSERT_NO_FATAL_FAILURE(start(3));
  write_keys_for_an_hour();
  for (const int64_t wrong_ms : {-30 * kYearMs, 70 * kYearMs}) {
    const int wrong = cluster_->a_follower();
    clock(wrong).shift(wrong_ms);
    sleep_ms(500);
    expect_time_is_right();
    // Each of the other nodes is stopped and started again, so that the one with the wrong clock
    // leads at some time.
    for (int node = 1; node <= 3; ++node) {
      cluster_->kill(node);
      ASSERT_NE(cluster_->wait_for_leader(), 0) << cluster_->logs();
      expect_keys();
      ASSERT_TRUE(cluster_->start(node)) << cluster_->logs();
    }
    for (int node = 1; node <= 3; ++node) cluster_->kill(node);
    ASSERT_TRUE(cluster_->start()) << cluster_->logs();
    expect_keys();
    expect_time_is_right();
    clock(wrong).shift(0);
  }
}

class WrongClockRestoreTest : public WrongClockTest {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(start(1));
    ASSERT_EQ(cluster_->ask(1, {"FLUSHALL"}), "OK");
  }
  void write(const char* key, int times = 1) {
    for (int i = 0; i < times; ++i) {
      ASSERT_EQ(cluster_->ask(1, {"SET", key, std::to_string(i)}), "OK");
      sleep_ms(50);
    }
  }
  uint64_t moment() { return integration::a_moment(cluster_->node(1)); }
  integration::Outcome restore(const std::string& until) {
    return integration::run_program(
        {KVORUM_WAL, "restore", "--from", cluster_->node(1).data_directory(), "--to",
         directory_.file(base::concat("until-", until)), "--until", until});
  }
  void expect_keys_restored(const std::string& until, int keys) {
    const integration::Outcome outcome = restore(until);
    EXPECT_EQ(outcome.exit, (integration::Exit{0, 0})) << outcome.error;
    EXPECT_THAT(outcome.output, testing::HasSubstr(base::concat(": ", keys, " keys, ")));
  }
};

TEST_F(WrongClockRestoreTest, AMomentAfterAClockWasCorrectedIsFound) {
  write("before", 3);
  clock(1).shift(-2 * kHourMs);
  write("meanwhile");
  clock(1).shift(0);
  write("after", 3);
  const std::string until = std::to_string(moment());
  ASSERT_EQ(cluster_->ask(1, {"FLUSHALL"}), "OK");
  write("later", 3);
  expect_keys_restored(until, 3);
}

// No clock can tell which of the two places is meant.
TEST_F(WrongClockRestoreTest, AMomentThatOccursTwiceListsBothPlaces) {
  write("a");
  clock(1).shift(2 * kHourMs);
  write("b");
  clock(1).shift(0);
  write("c");
  const std::string until = std::to_string(moment());
  ASSERT_EQ(cluster_->ask(1, {"FLUSHALL"}), "OK");
  const integration::Outcome outcome = restore(until);
  EXPECT_EQ(outcome.exit, (integration::Exit{2, 0})) << outcome.output;
  std::vector<std::string> places;
  std::string_view rest = outcome.error;
  for (size_t at; (at = rest.find("\n  --until ")) != std::string_view::npos;) {
    rest.remove_prefix(at + std::string_view("\n  --until ").size());
    places.emplace_back(rest.substr(0, rest.find(':')));
  }
  ASSERT_EQ(places.size(), 2) << outcome.error;
  expect_keys_restored(places[0], 1);
  expect_keys_restored(places[1], 3);
}

TEST_F(WrongClockRestoreTest, ASnapshotAfterTheMistakeIsNotTakenForOneBeforeIt) {
  write("a", 3);
  write("b");
  const std::string until = std::to_string(moment());
  ASSERT_EQ(cluster_->ask(1, {"FLUSHALL"}), "OK");
  write("after");
  clock(1).shift(-kHourMs);
  ASSERT_EQ(cluster_->ask(1, {"SAVE"}), "OK");
  clock(1).shift(0);
  expect_keys_restored(until, 2);
}

}  // namespace
}  // namespace kvorum::chaos
