#include "tests/simulation/applications/call_checks.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "base/text.h"

namespace kvorum::simulation::applications {

namespace {

// Less than an election timeout, so it is too short to wait for a silent node.
constexpr int64_t kAtOnceUs = 250'000;

// --- Replies.

bool kills_own_client(const Episode& episode, const Call& call) {
  const std::optional<size_t> victim = connection_named(call.words(), "KILL");
  return victim.has_value() &&
         episode.connections[*victim].node == episode.connections[call.request.connection].node;
}

bool concerns_other_nodes(const Episode& episode, const Call& call) {
  const Words& words = call.words();
  if (words[0] != "CLIENT") return words[0] == "PUBLISH" || words[0] == "PUBSUB";
  return words[1] == "PAUSE" || (words[1] == "KILL" && !kills_own_client(episode, call));
}

// `free_us`: from when on no earlier command of its connection has held the call up.
std::string check_reply(const Episode& episode, const Call& call, int64_t free_us) {
  const std::string& name = call.words()[0];
  if (name.ends_with("SUBSCRIBE") && call.reply.starts_with('-')) return name + " gets an error";
  if (call.outcome == Call::Outcome::kUnknown || call.request.transaction) return "";
  const std::string command = name == "CLIENT" ? "CLIENT " + call.words()[1] : name;
  const bool absent_throughout = is_absent(episode, call, call.sent_us, call.answered_us);
  if (name == "UNSUBSCRIBE" || kills_own_client(episode, call)) {
    const bool waits = call.answered_us > free_us + kAtOnceUs &&
                       is_absent(episode, call, free_us, free_us + kAtOnceUs);
    // A node that is loading does not know the cluster's login, so it takes no operator's command.
    const bool lacks_login = name == "CLIENT" && call.reply.starts_with("-LOADING");
    if (waits || (absent_throughout && !call.answered() && !lacks_login))
      return "a node that is loading or cut off does not execute " + command + " at once";
  } else if (absent_throughout && name == "SUBSCRIBE") {
    return "a node that is loading or cut off confirms SUBSCRIBE";
  } else if (absent_throughout && concerns_other_nodes(episode, call) &&
             !call.reply.starts_with("-LOADING") && !call.reply.starts_with("-CLUSTERDOWN")) {
    return "a node that is loading or cut off answers " + command + " by itself";
  }
  return "";
}

// A second SUBSCRIBE to a channel changes nothing, so any node may confirm it.
bool repeats_subscription(const Episode& episode, const Call& call) {
  if (call.words()[0] != "SUBSCRIBE" || !call.answered()) return false;
  return std::ranges::any_of(episode.calls, [&](const Call& other) {
    return &other < &call && other.request.connection == call.request.connection &&
           other.words() == call.words();
  });
}

// --- Messages.

// Whether the last confirmation before the connection's push of this index was one of SUBSCRIBE.
bool is_subscribed_at(const Episode& episode, size_t connection, size_t index) {
  const std::string& channel = episode.connections[connection].pushes[index].channel;
  bool subscribed = false;
  for (const Call& call : episode.calls) {
    if (call.request.connection == connection && call.answered() && call.pushes_before <= index &&
        call.words()[0].ends_with("SUBSCRIBE") && call.words()[1] == channel) {
      subscribed = call.words()[0] == "SUBSCRIBE";
    }
  }
  return subscribed;
}

// The application is one publisher: it may go on at another node after an error.
bool follows_refusal(const Call& call, const Call& refused) {
  return refused.outcome == Call::Outcome::kRefused &&
         (call.sent_us > refused.answered_us ||
          (call.request.connection == refused.request.connection && &call > &refused));
}

using Publishers = std::map<std::string, const Call*>;  // by the message's text

std::string check_received(const Episode& episode, const Publishers& publishers,
                           size_t connection) {
  const std::vector<Push>& pushes = episode.connections[connection].pushes;
  std::vector<const Call*> received;
  for (size_t i = 0; i < pushes.size(); ++i) {
    const auto publisher = publishers.find(pushes[i].text);
    if (publisher == publishers.end()) continue;
    const Call* call = publisher->second;
    if (std::ranges::count(received, call) != 0) return "a message arrives twice";
    if (has_uncertain_message(*call) && !is_subscribed_at(episode, connection, i))
      return "a message arrives outside its subscription";
    for (const Call* earlier : received) {
      if (follows_refusal(*earlier, *call)) return "a refused message arrives after a later one";
    }
    received.push_back(call);
  }
  return "";
}

// A count may leave out a subscriber that is just coming, but includes none that gets nothing.
bool counts_too_many(const Episode& episode, const Call& call, const Message& message) {
  const std::vector<std::string_view> words = base::split(call.reply, "[ ]");
  if (!call.answered() || words.empty()) return false;
  size_t receivers = 0;
  for (const ConnectionHistory& connection : episode.connections) {
    const bool received = std::ranges::any_of(
        connection.pushes, [&](const Push& push) { return push.text == message.text; });
    if (received || connection.end != ConnectionHistory::End::kOpen) ++receivers;
  }
  return base::parse_integer<size_t>(words.back()).value_or(0) > receivers;
}

}  // namespace

std::string check_calls(const Episode& episode, const Rules& ignored) {
  Publishers publishers;
  std::vector<int64_t> free_us(episode.connections.size(), 0);
  for (const Call& call : episode.calls) {
    int64_t& free_here_us = free_us[call.request.connection];
    if (!repeats_subscription(episode, call)) {
      std::string violation = check_reply(episode, call, std::max(free_here_us, call.sent_us));
      if (!violation.empty()) return violation;
    }
    if (call.outcome != Call::Outcome::kUnknown) free_here_us = call.answered_us;
    const std::optional<Message> message = message_of(call.request);
    if (!message.has_value()) continue;
    publishers[message->text] = &call;
    if (!ignored.contains(Rule::kPublishCount) && counts_too_many(episode, call, *message))
      return "PUBLISH counts a subscriber that does not get the message";
  }
  for (size_t i = 0; i < episode.connections.size(); ++i) {
    std::string violation = check_received(episode, publishers, i);
    if (!violation.empty()) return violation;
  }
  return "";
}

}  // namespace kvorum::simulation::applications
