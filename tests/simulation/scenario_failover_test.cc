// Clients of the surviving nodes notice nothing of a failover but a delay: every reply is exact,
// every job is taken once, every message of a transaction or script is heard once. A seed draws the
// cluster, the pipelines and the microsecond at which the leader is lost.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <set>
#include <string>
#include <utility>

#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

using FailoverTexts = std::multiset<std::string>;

// What the workers together, and each subscriber, have to get.
struct FailoverLedger {
  FailoverTexts jobs, messages;
};

// Keeps a pipeline full. Only this client changes its counter, so it knows each reply in advance.
class FailoverProducer {
 public:
  FailoverProducer(ScenarioClient client, std::string counter, Random& random,
                   FailoverLedger& ledger)
      : client_(client), counter_(std::move(counter)), random_(random), ledger_(ledger) {}

  void start(size_t depth) {
    client_.listen([this, depth](const std::string& reply) {
      check(reply);
      for (; steps_left_ > 0 && expected_.size() < depth; --steps_left_) step();
    });
    send({"SET", counter_, "0"}, "OK");
  }
  void stop_after(int steps) { steps_left_ = steps; }
  bool done() const { return expected_.empty(); }
  void read_counter() { send({"GET", counter_}, std::to_string(count_)); }

 private:
  // In an expected reply: a list's length or a count of subscribers, which depend on other clients.
  static constexpr char kAnyNumber = '#';

  void send(const CommandWords& words, std::string reply) {
    client_.send(words);
    expected_.emplace_back(words[0], std::move(reply));
  }
  void check(std::string reply) {
    ASSERT_FALSE(expected_.empty()) << reply;
    const auto& [command, expected] = expected_.front();
    if (const size_t at = expected.find(kAnyNumber); at < reply.size()) {
      const size_t end = reply.find_first_not_of("0123456789", at);
      if (end != at) reply.replace(at, end - at, 1, kAnyNumber);
    }
    EXPECT_EQ(reply, expected) << command << " of " << counter_;
    expected_.pop_front();
  }

  std::string new_job() {
    const std::string job = std::to_string(ledger_.jobs.size());
    ledger_.jobs.insert("[jobs " + job + "]");
    return job;
  }
  std::string new_message() {
    const std::string message = std::to_string(ledger_.messages.size());
    ledger_.messages.insert("[message news " + message + "]");
    return message;
  }
  void publish_with(const CommandWords& write, int reply) {
    send({"MULTI"}, "OK");
    send(write, "QUEUED");
    send({"PUBLISH", "news", new_message()}, "QUEUED");
    send({"EXEC"}, base::concat("[", reply, " #]"));
  }
  void publish_in_script(const char* command, int reply) {
    constexpr char kScript[] =
        "redis.call('PUBLISH', 'news', ARGV[2]) redis.call('PUBLISH', 'news', ARGV[3]) "
        "return redis.call(ARGV[1], KEYS[1])";
    send({"EVAL", kScript, "1", counter_, command, new_message(), new_message()},
         std::to_string(reply));
  }
  void step() {
    switch (random_.below(16)) {
      case 0:
        return publish_with({"INCR", counter_}, ++count_);
      case 1:
        return publish_with({"SETNX", counter_, "0"}, 0);
      case 2:
        return publish_in_script("INCR", ++count_);
      case 3:
        return publish_in_script("GET", count_);
      case 4:
      case 5:
        return send({"RPUSH", "jobs", new_job()}, "#");
      case 6:
      case 7:
        return send({"SETNX", counter_, "0"}, "0");
      case 8:
      case 9:
      case 10:
        return read_counter();
      default:
        return send({"INCR", counter_}, std::to_string(++count_));
    }
  }

  ScenarioClient client_;
  const std::string counter_;
  Random& random_;
  FailoverLedger& ledger_;
  int count_ = 0, steps_left_ = 1000;
  std::deque<std::pair<std::string, std::string>> expected_;  // command and reply
};

class FailoverStory {
 public:
  using Loss = void (*)(Scenario& story, Endpoint leader);

  explicit FailoverStory(uint64_t seed)
      : random_(seed), story_(seed % 4 == 0 ? 5 : 3, [&](Parameters& parameters) {
          parameters.seed = seed;
          parameters.latency_us = random_.between(50, 500);
          parameters.jitter_us = random_.between(10, 2 * parameters.latency_us);
          parameters.sync_us = random_.between(50, 1000);
          parameters.soon_us = random_.one_in(2) ? 1000 : 0;
          parameters.lease_based_reads = random_.one_in(4);
          parameters.write_timeout_ms = 10'000;  // votes may be split several times
        }) {}

  void run(Loss lose, bool clients_at_leader) {
    ASSERT_NO_FATAL_FAILURE(story_.elect());
    story_.run_ms(500);  // until all nodes have connected to each other
    const Endpoint old = story_.leader();
    for (const Endpoint node : world().members.all) {
      if (node != old || clients_at_leader) add_clients(node);
    }
    for (FailoverProducer& each : producers_) each.start(size_t{1} << random_.below(5));
    story_.simulation().run_for(random_.between(3000, 12'000));
    for (FailoverProducer& each : producers_) each.stop_after(16);
    lose(story_, old);
    wait_for_replies();
    story_.run_ms(700);  // a second copy of a message may come an election timeout later
    for (FailoverProducer& each : producers_) each.read_counter();
    wait_for_replies();

    story_.expect_recovery();
    expect_each_once(ledger_.jobs, taken_);
    for (const FailoverTexts& heard : heard_) expect_each_once(ledger_.messages, heard);
  }
  World& world() { return story_.simulation().world(); }

 private:
  void add_clients(Endpoint node) {
    subscriber_at(story_, node, "news")
        .listen([&heard = heard_.emplace_back()](const std::string& text) { heard.insert(text); });
    ScenarioClient& worker = workers_.emplace_back(story_.client(node));
    worker.listen([this, &worker](const std::string& job) {
      ASSERT_THAT(job, testing::StartsWith("[jobs "));
      taken_.insert(job);
      worker.send({"BLPOP", "jobs", "0"});
    });
    worker.send({"BLPOP", "jobs", "0"});
    for (const char* name : {"a", "b"}) {
      producers_.emplace_back(story_.client(node), base::concat(name, node), random_, ledger_);
    }
  }
  void wait_for_replies() {
    const auto done = [this] {
      return std::all_of(producers_.begin(), producers_.end(),
                         [](const FailoverProducer& each) { return each.done(); });
    };
    EXPECT_TRUE(story_.simulation().run_until(done, 20 * kSecondUs));
  }
  static void expect_each_once(const FailoverTexts& sent, FailoverTexts got) {
    for (const std::string& text : sent) EXPECT_EQ(got.erase(text), 1u) << text;
    EXPECT_THAT(got, testing::IsEmpty());
  }

  Random random_;
  Scenario story_;
  FailoverLedger ledger_;
  std::deque<FailoverProducer> producers_;
  std::deque<ScenarioClient> workers_;
  FailoverTexts taken_;
  std::deque<FailoverTexts> heard_;  // of each subscriber
};

constexpr uint64_t kFailoverSeeds = 40;

// Returns how many replies were taken from the log.
uint64_t run_failovers(FailoverStory::Loss lose, bool clients_at_leader = false) {
  uint64_t replies_from_log = 0;
  for (uint64_t seed = 1; seed <= kFailoverSeeds && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(base::concat("seed ", seed));
    FailoverStory story(seed);
    story.run(lose, clients_at_leader);
    replies_from_log += story.world().faults.of(Fault::kReplyFromLog);
  }
  return replies_from_log;
}

TEST(ScenarioFailoverTest, NobodyNoticesACrash) {
  EXPECT_GT(run_failovers([](Scenario& story, Endpoint id) { story.crash(id); }), kFailoverSeeds);
}

TEST(ScenarioFailoverTest, NobodyNoticesAPowerCut) {
  EXPECT_GT(run_failovers([](Scenario& story, Endpoint id) { story.power_cut(id); }),
            kFailoverSeeds);
}

// What the leader has sent arrives when the partition heals, long after the log has told the same.
TEST(ScenarioFailoverTest, NobodyNoticesAnIsolatedLeader) {
  EXPECT_GT(run_failovers([](Scenario& story, Endpoint id) { story.cut_off(id); }), kFailoverSeeds);
}

TEST(ScenarioFailoverTest, NobodyNoticesACleanStop) {
  run_failovers([](Scenario& story, Endpoint id) { story.node(id).stop_cleanly(); });
}

TEST(ScenarioFailoverTest, NobodyNoticesAHandOver) {
  run_failovers([](Scenario& story, Endpoint) { story.hand_over(); },
                /*clients_at_leader=*/true);
}

// The leader stays. It has no clients: what they publish without a change is in no record, and is
// lost with a connection.
TEST(ScenarioFailoverTest, NobodyNoticesBrokenConnections) {
  const auto break_some = [](Scenario& story, Endpoint) {
    for (int i = 0; i < 3; ++i) network_of(story).break_one(story.simulation().world().random);
  };
  EXPECT_GT(run_failovers(break_some), kFailoverSeeds);
}

}  // namespace
}  // namespace kvorum::simulation
