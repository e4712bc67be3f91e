// Queues with producers and workers on all three nodes, while leaders are killed.
#include <algorithm>
#include <atomic>
#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/text.h"
#include "tests/integration/cluster_fixture.h"
#include "tests/support/refusal.h"

namespace kvorum::integration {
namespace {

// What the clients of one list were told.
struct QueueLedger {
  std::set<std::string> pushed, maybe_pushed;
  std::multiset<std::string> taken;
  size_t unknown_takes = 0;  // the connection broke
};

class ClusterQueueTest : public ClusterFixture {
 protected:
  static constexpr int kKills = 3;

  void TearDown() override { stop_clients(); }

  // Calls `step` again and again, in a thread; with a new connection after it has returned false.
  void start_client(int node, std::function<bool(Client&)> step) {
    threads_.emplace_back([this, port = cluster_->port(node), step = std::move(step)] {
      while (!stopping_) {
        std::unique_ptr<Client> client;
        eventually([&] { return stopping_ || (client = Client::connect(port)) != nullptr; });
        while (!stopping_ && client != nullptr && step(*client)) {
        }
      }
    });
  }
  void stop_clients() {
    stopping_ = true;
    for (std::thread& thread : std::exchange(threads_, {})) thread.join();
  }
  static bool unknown(const std::optional<Reply>& reply) {
    return !reply.has_value() || (reply->is_error() && !simulation::is_refusal(reply->text));
  }
  bool produce(Client& client, const std::string& list, QueueLedger& ledger) {
    const std::string job = std::to_string(++jobs_);
    const std::optional<Reply> reply = client.command({"RPUSH", list, job});
    const std::lock_guard lock(mutex_);
    if (unknown(reply)) {
      ledger.maybe_pushed.insert(job);
    } else if (!reply->is_error()) {
      ledger.pushed.insert(job);
    }
    return reply.has_value();
  }
  bool work(Client& client, const Arguments& take, QueueLedger& ledger) {
    const std::optional<Reply> reply = client.command(take);
    const std::lock_guard lock(mutex_);
    if (unknown(reply)) {
      EXPECT_FALSE(reply.has_value()) << reply->text;
      ++ledger.unknown_takes;
    } else if (!reply->is_error() && !reply->is_nil()) {
      ledger.taken.insert(reply->elements.empty() ? reply->text : reply->elements[1].text);
    }
    return reply.has_value();
  }
  // More workers than producers, so that workers wait.
  void start_queue(const Arguments& take, QueueLedger& ledger) {
    for (int node = 1; node <= 3; ++node) {
      start_client(node,
                   [=, this, &ledger](Client& client) { return produce(client, take[1], ledger); });
      for (int i = 0; i < 2; ++i) {
        start_client(node,
                     [=, this, &ledger](Client& client) { return work(client, take, ledger); });
      }
    }
  }
  void expect_progress() {
    for (const QueueLedger* ledger : {&moved_, &popped_}) {
      const auto taken = [&] {
        const std::lock_guard lock(mutex_);
        return ledger->taken.size();
      };
      const size_t before = taken();
      ASSERT_TRUE(eventually([&] { return taken() >= before + 50; })) << cluster_->logs();
    }
  }

  // Kills the leader, and expects that the idle workers of the other nodes notice nothing.
  void fail_over(const std::string& empty_list) {
    const int leader = cluster_->wait_for_leader();
    ASSERT_NE(leader, 0) << cluster_->logs();
    std::vector<std::unique_ptr<Client>> idle;
    for (const int node : {leader % 3 + 1, (leader + 1) % 3 + 1}) {
      idle.push_back(cluster_->connect(node));
      ASSERT_NE(idle.back(), nullptr);
      idle.back()->append({"BLPOP", empty_list, "0"});
      idle.back()->send();
    }
    ASSERT_NO_FATAL_FAILURE(expect_progress());
    cluster_->kill(leader);
    ASSERT_NO_FATAL_FAILURE(expect_progress());
    // Unlike waiting, a write may meet an error if a busy machine causes another election.
    ASSERT_TRUE(eventually([&] {
      return !cluster_->ask(leader % 3 + 1, {"RPUSH", empty_list, "job", "job"}).starts_with('-');
    })) << cluster_->logs();
    for (const auto& client : idle) {
      const std::optional<Reply> reply = client->read();
      ASSERT_TRUE(reply.has_value()) << cluster_->logs();
      ASSERT_EQ(reply->elements.size(), 2u) << reply->text << cluster_->logs();
    }
    ASSERT_TRUE(cluster_->start(leader)) << cluster_->logs();
  }

  std::multiset<std::string> elements_of(const std::string& list) {
    std::optional<Reply> reply;
    EXPECT_TRUE(eventually([&] {
      reply = cluster_->connect(1)->command({"LRANGE", list, "0", "-1"});
      return reply.has_value() && !reply->is_error();
    }));
    const Reply whole = reply.value_or(Reply());
    std::multiset<std::string> elements;
    for (const Reply& element : whole.elements) elements.insert(element.text);
    return elements;
  }
  // Expects that no job is there twice or without a push. Returns how many are missing.
  size_t count_missing(const QueueLedger& ledger, const std::string& list,
                       std::multiset<std::string> jobs) {
    jobs.merge(elements_of(list));
    for (const std::string& job : jobs) {
      EXPECT_EQ(jobs.count(job), 1u) << job << " of " << list;
      EXPECT_TRUE(ledger.pushed.contains(job) || ledger.maybe_pushed.contains(job)) << job;
    }
    return static_cast<size_t>(
        std::count_if(ledger.pushed.begin(), ledger.pushed.end(),
                      [&](const std::string& job) { return !jobs.contains(job); }));
  }

  std::mutex mutex_;  // for the ledgers
  QueueLedger moved_, popped_;
  std::atomic<uint64_t> jobs_ = 0;
  std::atomic<bool> stopping_ = false;
  std::vector<std::thread> threads_;
};

TEST_F(ClusterQueueTest, EveryJobIsAccountedForWhileLeadersAreKilled) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, steady_and({"--write-timeout-ms", "30000"})));
  start_queue({"BLMOVE", "to move", "moved", "LEFT", "RIGHT", "0.2"}, moved_);
  start_queue({"BLPOP", "to pop", "0.2"}, popped_);
  for (int round = 0; round < kKills; ++round) {
    ASSERT_NO_FATAL_FAILURE(fail_over(base::concat("idle ", round)));
  }
  ASSERT_NO_FATAL_FAILURE(expect_progress());
  stop_clients();

  const std::multiset<std::string> moved = elements_of("moved");
  EXPECT_EQ(count_missing(moved_, "to move", moved), 0u);
  EXPECT_TRUE(std::includes(moved.begin(), moved.end(), moved_.taken.begin(), moved_.taken.end()));
  EXPECT_LE(moved.size(), moved_.taken.size() + moved_.unknown_takes);
  const size_t missing = count_missing(popped_, "to pop", popped_.taken);
  EXPECT_LE(missing, popped_.unknown_takes);
  expect_equal_keyspaces();
  RecordProperty("blpop", base::concat(popped_.taken.size(), " taken, ", missing, " missing, ",
                                       popped_.unknown_takes, " unknown"));
}

}  // namespace
}  // namespace kvorum::integration
