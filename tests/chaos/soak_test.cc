// Three real nodes on volumes of four times their data, one with a wrong clock, under load and with
// changing leaders. KVORUM_SOAK_SECONDS says for how long at least.
#include <gtest/gtest.h>

#include <array>
#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include "base/text.h"
#include "tests/chaos/wall_clock.h"
#include "tests/integration/cluster_process.h"
#include "tests/integration/small_disk.h"
#include "tests/support/refusal.h"

namespace kvorum::chaos {
namespace {

using integration::Client;
using integration::ClusterProcess;
using integration::eventually;

constexpr int kVolumeMB = 64;
constexpr int kKeys = 320;
constexpr size_t kValueBytes = 50'000;
// Five errors and three leaders: every leader meets every error within fifteen rounds.
constexpr std::array kClockErrorsMs = {2 * kHourMs, -kHourMs, 70 * kYearMs, -30 * kYearMs,
                                       24 * kHourMs};
// The nodes agree on the time by messages, which a busy machine delays.
constexpr int64_t kToleranceMs = 500;

std::string key_of(int key) { return base::concat("key", key); }
std::string value_of(int key, int round) {
  return base::concat(key, " in round ", round, std::string(kValueBytes, '.'));
}

// Asks again after the errors of a failover, as an application would; a full disk is none of them.
// REQUIRES: it does no harm to execute the command twice.
std::string ask(Client& client, const integration::Arguments& command) {
  std::string reply;
  eventually([&] {
    reply = client.ask(command);
    if (!reply.starts_with('-') || reply.starts_with("-MISCONF")) return true;
    return !reply.starts_with("-TIMEOUT") && !simulation::is_refusal(reply.substr(1));
  });
  return reply;
}

class SoakTest : public testing::Test {
 protected:
  void SetUp() override {
    std::vector<integration::Surroundings> surroundings(3);
    surroundings[0].environment = clock_.environment();
    cluster_ = std::make_unique<ClusterProcess>(surroundings, ClusterProcess::Flags{},
                                                ClusterProcess::Links::kDirect);
    for (int node = 1; node <= 3; ++node) {
      // A user who may not mount gets the wrong clock only.
      disks_.push_back(
          integration::SmallDisk::make(cluster_->node(node).data_directory(), kVolumeMB));
    }
    ASSERT_TRUE(cluster_->start()) << cluster_->logs();
    for (int node = 1; node <= 3; ++node) clients_.push_back(cluster_->connect(node));
  }
  Client& client(int turn) { return *clients_[static_cast<size_t>(turn % 3)]; }

  // Each key is read at another node than the one that it was written through.
  void check_and_overwrite(int round) {
    for (int key = 0; key < kKeys; ++key) {
      Client& at = client(key + round);
      const std::string held = ask(at, {"GET", key_of(key)});
      ASSERT_TRUE(held == (round == 0 ? "(nil)" : value_of(key, round - 1))) << held.substr(0, 200);
      ASSERT_EQ(ask(at, {"SET", key_of(key), value_of(key, round), "EX", "3600"}), "OK");
    }
  }
  void check_time(int round, int64_t long_expiry_ms) {
    const int64_t before_ms = true_ms();
    const std::string left = ask(client(round), {"PTTL", "long"});
    const int64_t now_ms = long_expiry_ms - base::parse_integer<int64_t>(left).value_or(0);
    ASSERT_GE(now_ms, before_ms - kToleranceMs) << left;
    ASSERT_LE(now_ms, true_ms() + kToleranceMs) << left;

    ASSERT_EQ(ask(client(round), {"GET", "short"}), "(nil)") << "it came back";
    const int64_t set_ms = true_ms();
    ASSERT_EQ(ask(client(round), {"SET", "short", "v", "PX", "1000"}), "OK");
    ASSERT_TRUE(eventually([&] { return ask(client(round + 1), {"GET", "short"}) == "(nil)"; }));
    ASSERT_GE(true_ms() - set_ms, 1000 - kToleranceMs);
  }
  void let_lead(int node) {
    ASSERT_TRUE(eventually([&] {
      const int leader = cluster_->leader();
      if (leader == 0 || leader == node) return leader == node;
      cluster_->ask(leader, {"FAILOVER", "TO", "127.0.0.1", std::to_string(cluster_->port(node))});
      return false;
    }));
  }

  integration::TemporaryDirectory directory_;
  WallClock clock_{directory_.file("clock")};
  std::unique_ptr<ClusterProcess> cluster_;
  std::vector<std::unique_ptr<integration::SmallDisk>> disks_;
  std::vector<std::unique_ptr<Client>> clients_;
};

TEST_F(SoakTest, SmallDisksAndAWrongClockLoseNothing) {
  const char* const seconds = std::getenv("KVORUM_SOAK_SECONDS");
  const int64_t end_ms = true_ms() + (seconds == nullptr ? 0 : 1000 * std::atoll(seconds));
  const int64_t long_expiry_ms = end_ms + kHourMs;
  ASSERT_EQ(ask(client(0), {"SET", "long", "v", "PXAT", std::to_string(long_expiry_ms)}), "OK");
  int round = 0;
  for (; round < std::ssize(kClockErrorsMs) || true_ms() < end_ms; ++round) {
    SCOPED_TRACE(round);
    clock_.shift(kClockErrorsMs[static_cast<size_t>(round) % kClockErrorsMs.size()]);
    ASSERT_NO_FATAL_FAILURE(let_lead(1 + round % 3)) << cluster_->logs();
    ASSERT_NO_FATAL_FAILURE(check_and_overwrite(round)) << cluster_->logs();
    ASSERT_NO_FATAL_FAILURE(check_time(round, long_expiry_ms)) << cluster_->logs();
  }
  std::string difference;
  EXPECT_TRUE(cluster_->wait_until_equal(difference)) << difference << cluster_->logs();
  RecordProperty("rounds", round);
}

}  // namespace
}  // namespace kvorum::chaos
