#include "tests/simulation/applications/episode_checker.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <optional>
#include <unordered_set>
#include <utility>
#include <vector>

#include "tests/simulation/applications/call_checks.h"

namespace kvorum::simulation::applications {

namespace {

constexpr size_t kMostStates = 200'000;

// From the mildest to the gravest.
constexpr std::pair<Rule, const char*> kViolations[] = {
    {Rule::kPublishCount, "PUBLISH answers a wrong count, or PUBSUB does"},
    {Rule::kTime, "TIME goes back"},
    {Rule::kScriptCache, "the script cache differs"},
    {Rule::kChanges, "CHANGES does not show the writes before it"},
    {Rule::kWaitOrder, "a client that was listed as blocked is served after a later one"},
    {Rule::kStreamPosition, "a client that was listed as blocked misses an entry"},
    {Rule::kNilOnlyIfTouched, "EXEC answers nil before a watched key is touched"},
    {Rule::kPause, "a write takes effect during CLIENT PAUSE"},
    {Rule::kStaysConnected, "a subscriber or a blocked client is disconnected without need"},
    {Rule::kKillFence, "a connection acts after CLIENT KILL, with a command that got no reply"},
    {Rule::kKill, "a connection acts after CLIENT KILL, or is closed without it"},
    {Rule::kNilIfTouched, "EXEC runs although a watched key was touched"},
    {Rule::kLastMessages, "UNSUBSCRIBE overtakes a message or an event"},
    {Rule::kMixedOrder, "messages arrive out of order with keyspace events"},
    {Rule::kSharedOrder, "messages arrive out of order between subscribers"},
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
  OrderSearch(const Episode& episode, const Rules& ignored, std::optional<size_t> subscriber)
      : calls_(episode.connections.size()), placed_(episode.connections.size()) {
    for (const Call& call : episode.calls) calls_[call.request.connection].push_back(&call);
    for (const Call& call : episode.calls) note_listing(call, ignored);
    found_ = extend(RedisModel(episode, ignored, subscriber));
  }

  bool found() const { return found_; }
  bool gave_up() const { return !found_ && seen_.size() >= kMostStates; }

 private:
  const Call* next_call(size_t connection) const {
    const std::vector<const Call*>& calls = calls_[connection];
    return placed_[connection] < calls.size() ? calls[placed_[connection]] : nullptr;
  }

  // If CLIENT LIST shows a client as blocked in its only command, that command has begun to wait.
  void note_listing(const Call& list, const Rules& ignored) {
    const std::optional<size_t> listed = connection_named(list.words(), "LIST");
    if (!listed.has_value() || list.reply != kListedAsBlocked || calls_[*listed].size() != 1)
      return;
    const Call* call = calls_[*listed].front();
    const Rule rule = call->words()[0] == "XREAD" ? Rule::kStreamPosition : Rule::kWaitOrder;
    if (!ignored.contains(rule)) listed_us_.emplace(*listed, list.answered_us);
  }

  int64_t latest_effect_us(const Call& call) const {
    const auto listed = listed_us_.find(call.request.connection);
    if (listed == listed_us_.end() || call.words()[0] != "XREAD") return call.answered_us;
    return std::min(call.answered_us, listed->second);
  }

  // Whether this BLPOP would take an element while an earlier one still waits for it.
  bool jumps_queue(const Call& call) const {
    if (call.words()[0] != "BLPOP" || !call.answered() || call.reply == "nil") return false;
    return std::ranges::any_of(listed_us_, [&](const auto& listed) {
      const Call* waiter = next_call(listed.first);
      return waiter != nullptr && waiter->words()[0] == "BLPOP" && listed.second < call.sent_us;
    });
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
        deadline_us = std::min(deadline_us, latest_effect_us(*call));
      }
    }
    if (complete) return model.explains_the_rest();
    if (!seen_.insert(std::move(state)).second) return false;
    for (size_t i = 0; i < calls_.size(); ++i) {
      const Call* call = next_call(i);
      if (call == nullptr || earliest_effect_us(*call) > deadline_us || jumps_queue(*call))
        continue;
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
  std::map<size_t, int64_t> listed_us_;          // when a connection was first listed as blocked
  std::unordered_set<std::string> seen_;
  bool found_ = false;
};

enum class Order : uint8_t { kFound, kUndecided, kNone };

Order find_order(const Episode& episode, const Rules& ignored) {
  // Without a shared order, each subscriber's messages get a search of their own.
  std::vector<std::optional<size_t>> searches;
  for (const Call& call : episode.calls) {
    const std::optional<size_t> connection = call.request.connection;
    if (ignored.contains(Rule::kSharedOrder) && call.words()[0] == "SUBSCRIBE" &&
        std::ranges::count(searches, connection) == 0) {
      searches.push_back(connection);
    }
  }
  if (searches.empty()) searches.emplace_back();
  Order order = Order::kFound;
  for (const std::optional<size_t>& subscriber : searches) {
    const OrderSearch search(episode, ignored, subscriber);
    if (search.gave_up()) {
      order = Order::kUndecided;
    } else if (!search.found()) {
      return Order::kNone;
    }
  }
  return order;
}

}  // namespace

Finding check_episode(const Episode& episode, const Rules& ignored) {
  if (std::string violation = check_calls(episode, ignored); !violation.empty())
    return {std::move(violation)};
  const Order order = find_order(episode, ignored);
  if (order != Order::kNone) return {"", order == Order::kUndecided};
  // Drops one rule after the other, and names the one without which an order exists.
  Rules dropped = ignored;
  for (const auto& [rule, violation] : kViolations) {
    if (dropped.insert(rule).second && find_order(episode, dropped) == Order::kFound)
      return {violation};
  }
  return {"no order explains the replies"};
}

}  // namespace kvorum::simulation::applications
