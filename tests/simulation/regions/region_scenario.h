// Small stories about regions, told step by step. The checkers of the logs run along; nothing
// happens that the story does not say. The regions are named a, b, c …; a creates the federation.
//
//   RegionScenario story({1, 3});  // the nodes of each region
//   story.form();                  // databases 0 to 2 are shared, a is the home of the others
//   story.isolate(kB);
//   EXPECT_EQ(story.ask(kB, "INCR n"), "1");
//   story.expect_agreement();      // after the cuts have ended
#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "tests/simulation/regions/agreement.h"
#include "tests/simulation/regions/region_operator.h"

namespace kvorum::simulation {

inline constexpr size_t kA = 0, kB = 1, kC = 2, kD = 3, kE = 4;

// One connection; copies are the same one. Replies are text, as reply_text() gives it.
class RegionClient {
 public:
  RegionClient(Federation& federation, Endpoint node)
      : federation_(&federation), line_(&federation.connect(node, /*patience_us=*/600'000'000)) {}

  // Lets no time pass.
  void send(const Words& words) {
    line_->ask(words, [replies = replies_](const resp::Reply* reply) {
      replies->push_back(reply_text(reply));
    });
  }
  // The next reply; "silence" after `ms`.
  std::string answer(int64_t ms = 10'000) {
    const auto answered = [this] { return !replies_->empty(); };
    if (!federation_->run_until(answered, ms * 1000, /*poll_us=*/0)) return "silence";
    std::string text = std::move(replies_->front());
    replies_->pop_front();
    return text;
  }
  std::string ask(const Words& words, int64_t ms = 10'000) {
    send(words);
    return answer(ms);
  }
  std::string ask(std::string_view command, int64_t ms = 10'000) {
    return ask(words_of(command), ms);
  }

 private:
  Federation* federation_;
  RequestLine* line_;
  std::shared_ptr<std::deque<std::string>> replies_ = std::make_shared<std::deque<std::string>>();
};

class RegionScenario {
 public:
  using Files = std::map<std::string, std::string>;

  // With KVORUM_PRINT in the environment it tells what happens.
  explicit RegionScenario(const std::vector<int>& nodes,
                          const std::function<void(RegionPlan&)>& adjust = nullptr)
      : federation_(calm_plan(nodes, adjust), std::getenv("KVORUM_PRINT") != nullptr) {}
  ~RegionScenario() { EXPECT_EQ(federation_.world().verdict.text(), ""); }

  Federation& federation() { return federation_; }
  Site& site(size_t index) { return federation_.site(index); }
  SimulatedNode& node(size_t index) { return *site(index).nodes().front(); }
  void run_ms(int64_t ms) { federation_.run_for(ms * 1000); }
  [[nodiscard]] bool eventually(const std::function<bool()>& condition, int64_t ms = 20'000) {
    return federation_.run_until(condition, ms * 1000);
  }

  // The first `regions` sites become a federation, with the databases shared that the layout says.
  void form(size_t regions = kMostSites) {
    if (!site(kA).started()) site(kA).start();
    operator_.create();
    operator_.share();
    for (size_t i = 1; i < std::min(regions, federation_.sites().size()); ++i) operator_.join({i});
    run_ms(500);
  }
  // Call it before the site starts. Without the secret, a new cluster serves as an ordinary one.
  void withhold_region_secret(size_t index) {
    site(index).adjust = [this](server::Options& options) {
      withheld_secret_ = std::exchange(options.region_secret, "");
    };
  }
  void give_region_secret(size_t index) {
    site(index).adjust = nullptr;
    for (const auto& each : site(index).nodes())
      each->set_option("region-secret", withheld_secret_);
    run_ms(100);
  }
  // It is no part of the federation, or stops being one, and the checkers leave it alone.
  Site& outsider(size_t index) {
    site(index).leaves = true;
    site(index).log().stop_judging();
    return site(index);
  }

  // At a follower, if the region has one. Waits until the region has a leader.
  RegionClient client(size_t index, int database = 0) {
    EXPECT_TRUE(eventually([&] { return site(index).leader() != nullptr; }));
    const SimulatedNode* chosen = &node(index);
    for (const auto& each : site(index).nodes()) {
      if (each->loaded() && !each->leads()) chosen = each.get();
    }
    RegionClient client(federation_, chosen->id());
    if (database != 0) {
      EXPECT_EQ(client.ask(base::concat("SELECT ", database)), "OK");
    }
    return client;
  }
  std::string ask(size_t index, std::string_view command, int database = 0) {
    return client(index, database).ask(command);
  }
  // Asks again and again until the reply begins with `wanted`; returns the last one.
  std::string await(size_t index, std::string_view command, std::string_view wanted,
                    int database = 0) {
    std::string reply = ask(index, command, database);
    for (int attempt = 0; attempt < 200 && !reply.starts_with(wanted); ++attempt) {
      run_ms(100);
      reply = ask(index, command, database);
    }
    return reply;
  }
  // Empty if the region has no leader.
  server::RegionFigures figures(size_t index) {
    return site(index).figures().value_or(server::RegionFigures());
  }
  // One for each line.
  std::string alarms(size_t index) {
    std::string text;
    for (const std::string& alarm : figures(index).alarms) text += alarm + "\n";
    return text;
  }

  void cut(size_t one, size_t other) {
    federation_.cut(site(one), site(other), Federation::kForEver);
    federation_.cut(site(other), site(one), Federation::kForEver);
  }
  void isolate(size_t index) { federation_.isolate(site(index), Federation::kForEver); }
  void reconnect() { federation_.end_cuts(Federation::kForEver); }
  // Its leader crashes, and starts again after a second.
  void fail_over(size_t index) {
    ASSERT_TRUE(eventually([&] { return site(index).leader() != nullptr; }));
    SimulatedNode& leader = *site(index).leader();
    leader.crash();
    leader.restart_after(1'000'000);
  }

  // --- The disk of a region of one node.
  Files copy_files(size_t index, const std::string& directory) {
    Files files;
    storage::SimulatedDisk& disk = node(index).disk();
    for (const std::string& name : disk.list(directory).value_or(std::vector<std::string>())) {
      files[name] = disk.contents(directory + "/" + name);
    }
    return files;
  }
  void restart_with(size_t index, const Files& files) {
    outsider(index).stop_following();
    node(index).crash();
    node(index).wipe();
    for (const auto& [name, bytes] : files) node(index).disk().set_contents("data/" + name, bytes);
    node(index).start();
  }

  void expect_agreement() {
    reconnect();
    operator_.tidy_sources();
    demand_agreement(federation_);
  }

 private:
  static RegionPlan calm_plan(const std::vector<int>& nodes,
                              const std::function<void(RegionPlan&)>& adjust) {
    RegionPlan plan;
    plan.world.nodes = 1;
    for (const int count : nodes) plan.sites.push_back({.nodes = count});
    if (adjust) adjust(plan);
    return plan;
  }

  Federation federation_;
  RegionOperator operator_{federation_};
  std::string withheld_secret_;
};

// -3 if the reply is no number.
inline int64_t number_in(const std::string& reply) {
  return base::parse_integer<int64_t>(reply).value_or(-3);
}

}  // namespace kvorum::simulation
