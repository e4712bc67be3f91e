#include "tests/simulation/applications/episode_checker.h"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <unordered_set>
#include <utility>
#include <vector>

namespace kvorum::simulation::applications {

namespace {

constexpr size_t kMostStates = 200'000;

// From the mildest to the gravest.
constexpr std::pair<Rule, const char*> kViolations[] = {
    {Rule::kPublishCount, "PUBLISH answers a wrong count"},
    {Rule::kTime, "TIME goes back"},
    {Rule::kScriptCache, "the script cache differs"},
    {Rule::kNilOnlyIfTouched, "EXEC answers nil before a watched key is touched"},
    {Rule::kPause, "a write takes effect during CLIENT PAUSE"},
    {Rule::kKill, "a connection acts after CLIENT KILL, or is closed without it"},
    {Rule::kNilIfTouched, "EXEC runs although a watched key was touched"},
    {Rule::kMessageOrder, "messages arrive out of order"},
    {Rule::kMessages, "a message is missing or extra"},
    {Rule::kEvents, "a keyspace event is missing, extra or out of order"},
};

// A BLPOP that times out has found its list empty late in its wait, not just at the beginning.
int64_t earliest_effect_us(const Call& call) {
  const Words& words = call.request.commands.front();
  if (words[0] != "BLPOP" || call.reply != "nil") return call.sent_us;
  const auto half_us = static_cast<int64_t>(std::strtod(words[2].c_str(), nullptr) * 500'000);
  return std::min(call.sent_us + half_us, call.answered_us);
}

class OrderSearch {
 public:
  OrderSearch(const Episode& episode, const Rules& ignored)
      : calls_(episode.connections.size()), placed_(episode.connections.size()) {
    for (const Call& call : episode.calls) calls_[call.request.connection].push_back(&call);
    found_ = extend(RedisModel(episode, ignored));
  }

  bool found() const { return found_; }
  bool gave_up() const { return !found_ && seen_.size() >= kMostStates; }

 private:
  const Call* next_call(size_t connection) const {
    const std::vector<const Call*>& calls = calls_[connection];
    return placed_[connection] < calls.size() ? calls[placed_[connection]] : nullptr;
  }

  // Whether the calls that are not placed yet can follow in some order.
  bool extend(const RedisModel& model) {
    if (seen_.size() >= kMostStates) return false;
    std::string state = model.fingerprint();
    int64_t deadline_us = model.next_push_us();
    bool complete = true;
    for (size_t i = 0; i < calls_.size(); ++i) {
      state += "," + std::to_string(placed_[i]);
      if (const Call* call = next_call(i)) {
        complete = false;
        deadline_us = std::min(deadline_us, call->answered_us);
      }
    }
    if (complete) return model.explains_the_rest();
    if (!seen_.insert(std::move(state)).second) return false;
    for (size_t i = 0; i < calls_.size(); ++i) {
      const Call* call = next_call(i);
      if (call == nullptr || earliest_effect_us(*call) > deadline_us) continue;
      ++placed_[i];
      if (extend_with(*call, model)) return true;
      --placed_[i];
    }
    return false;
  }

  bool extend_with(const Call& call, const RedisModel& model) {
    if (call.outcome != Call::Outcome::kRefused) {
      RedisModel executed = model;
      if (executed.execute(call) && extend(executed)) return true;
    }
    if (call.outcome == Call::Outcome::kAnswered) return false;
    RedisModel skipped = model;
    skipped.skip(call);
    return extend(skipped);
  }

  std::vector<std::vector<const Call*>> calls_;  // of each connection
  std::vector<size_t> placed_;                   // how many of them are in the order
  std::unordered_set<std::string> seen_;
  bool found_ = false;
};

// Needs no order, so it holds under every fault. REQUIRES: no two messages have the same text.
bool has_repeated_message(const Episode& episode) {
  for (const ConnectionHistory& connection : episode.connections) {
    std::set<std::string> texts;
    for (const Push& push : connection.pushes) {
      if (!push.channel.starts_with(kEventPrefix) && !texts.insert(push.text).second) return true;
    }
  }
  return false;
}

}  // namespace

Finding check_episode(const Episode& episode, const Rules& ignored) {
  if (has_repeated_message(episode)) return {"a message arrives twice"};
  const OrderSearch search(episode, ignored);
  if (search.found() || search.gave_up()) return {"", search.gave_up()};
  // Drops one rule after the other, and names the one without which an order exists.
  Rules dropped = ignored;
  for (const auto& [rule, violation] : kViolations) {
    if (dropped.insert(rule).second && OrderSearch(episode, dropped).found()) return {violation};
  }
  return {"no order explains the replies"};
}

}  // namespace kvorum::simulation::applications
