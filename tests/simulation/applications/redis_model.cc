#include "tests/simulation/applications/redis_model.h"

#include <algorithm>
#include <string_view>

#include "base/check.h"
#include "base/text.h"

namespace kvorum::simulation::applications {

namespace {

int64_t number_in(std::string_view text) { return base::parse_integer<int64_t>(text).value_or(0); }

// "*" in `expected` stands for one word.
bool reply_matches(std::string_view expected, std::string_view reply) {
  size_t at = 0;
  for (const char letter : expected) {
    if (letter == '*') {
      at = std::min(reply.find_first_of(" ]", at), reply.size());
    } else if (at == reply.size() || reply[at++] != letter) {
      return false;
    }
  }
  return at == reply.size();
}

bool agrees(const Call& call, std::string_view expected) {
  return call.outcome != Call::Outcome::kAnswered || reply_matches(expected, call.reply);
}

std::string array_of(const std::vector<std::string>& elements) {
  std::string text;
  for (const std::string& element : elements) text += (text.empty() ? "" : " ") + element;
  return base::concat("[", text, "]");
}

}  // namespace

RedisModel::RedisModel(const Episode& episode, const Rules& ignored)
    : episode_(&episode), ignored_(&ignored), clients_(episode.connections.size()) {
  for (size_t i = 0; i < clients_.size(); ++i) {
    for (const Push& push : episode.connections[i].pushes)
      clients_[i].explained.push_back(!checks_channel(push.channel));
  }
}

bool RedisModel::execute(const Call& call) {
  require(Rule::kKill, !clients_[call.request.connection].killed);
  if (call.request.transaction) {
    execute_transaction(call);
  } else if (!agrees(call, run(call, call.request.commands.front()))) {
    fits_ = false;
  }
  return fits_;
}

void RedisModel::skip(const Call& call) {
  Client& client = clients_[call.request.connection];
  if (call.request.transaction) {
    client.unwatch();
  } else if (call.request.commands.front()[0] == "WATCH") {
    client.watch_failed = true;
  }
}

void RedisModel::execute_transaction(const Call& call) {
  Client& client = clients_[call.request.connection];
  const bool aborted =
      call.outcome == Call::Outcome::kAnswered ? call.reply == "nil" : client.touched;
  if (aborted) {
    require(Rule::kNilOnlyIfTouched, client.touched || client.watch_failed);
  } else {
    require(Rule::kNilIfTouched, !client.touched);
  }
  client.unwatch();
  if (aborted) return;
  std::vector<std::string> replies;
  for (const Words& words : call.request.commands) replies.push_back(run(call, words));
  if (!agrees(call, array_of(replies))) fits_ = false;
}

std::string RedisModel::run(const Call& call, const Words& words) {
  const std::string& name = words[0];
  Client& client = clients_[call.request.connection];
  if (name == "GET" || name == "EXISTS" || name == "LRANGE") return read(words);
  if (name == "SUBSCRIBE" || name == "UNSUBSCRIBE") return change_subscription(call, words);
  if (name == "PUBLISH") return publish(call, words);
  if (name == "TIME" || (name == "EVAL" && words[1] == kTimeScript)) return tell_time(call);
  if (name == "SCRIPT" || name == "EVALSHA") return run_script_command(call, words);
  if (name == "CLIENT") return run_client_command(call, words);
  if (name == "WATCH") {
    client.watched.insert(words.begin() + 1, words.end());
    return "OK";
  }
  if (name == "UNWATCH") {
    client.unwatch();
    return "OK";
  }
  return write(call, words);
}

// --- Keys.

std::string RedisModel::read(const Words& words) {
  const std::string& key = words[1];
  if (words[0] == "EXISTS") return numbers_.contains(key) || lists_.contains(key) ? "1" : "0";
  if (words[0] == "LRANGE") return lists_.contains(key) ? array_of(lists_[key]) : "[]";
  return numbers_.contains(key) ? std::to_string(numbers_[key]) : "nil";
}

std::string RedisModel::write(const Call& call, const Words& words) {
  const std::string &name = words[0], &key = words[1];
  // A client that was blocked before a pause also times out during it.
  if (name != "BLPOP" || lists_.contains(key)) require_no_pause(call);
  if (name == "SET") {
    numbers_[key] = number_in(words[2]);
    changed(key, "set");
    return "OK";
  }
  if (name == "INCR") {
    changed(key, "incrby");
    return std::to_string(++numbers_[key]);
  }
  if (name == "DEL") {
    if (numbers_.erase(key) + lists_.erase(key) == 0) return "0";
    changed(key, "del");
    return "1";
  }
  if (name == "RPUSH") {
    lists_[key].push_back(words[2]);
    changed(key, "rpush");
    return std::to_string(lists_[key].size());
  }
  CHECK(name == "LPOP" || name == "BLPOP");
  return pop(words);
}

std::string RedisModel::pop(const Words& words) {
  const std::string& key = words[1];
  if (!lists_.contains(key)) return "nil";
  std::vector<std::string>& list = lists_[key];
  std::string element = list.front();
  list.erase(list.begin());
  changed(key, "lpop");
  if (list.empty()) {
    lists_.erase(key);
    changed(key, "del");
  }
  if (words[0] == "BLPOP") return array_of({key, element});
  return element;
}

void RedisModel::changed(const std::string& key, const std::string& event) {
  for (Client& client : clients_) client.touched = client.touched || client.watched.contains(key);
  deliver(kEventPrefix + key, event);
}

// --- Scripts, time and clients.

std::string RedisModel::run_script_command(const Call& call, const Words& words) {
  const bool checked = !ignored_->contains(Rule::kScriptCache);
  if (words[0] == "EVALSHA") {
    const bool found = checked ? script_cached_ : call.reply != "-NOSCRIPT";
    return found ? write(call, {"INCR", words[3]}) : "-NOSCRIPT";
  }
  if (words[1] == "EXISTS") return !checked ? "[*]" : script_cached_ ? "[1]" : "[0]";
  script_cached_ = words[1] == "LOAD";
  return script_cached_ ? kIncrementSha : "OK";
}

std::string RedisModel::tell_time(const Call& call) {
  const size_t space = call.reply.find(' ');
  if (call.outcome == Call::Outcome::kAnswered && space != std::string::npos &&
      !ignored_->contains(Rule::kTime)) {
    const std::string_view reply = call.reply;
    const int64_t told_us = number_in(reply.substr(1, space - 1)) * 1'000'000 +
                            number_in(reply.substr(space + 1, reply.size() - space - 2));
    require(Rule::kTime, told_us >= time_us_);
    time_us_ = told_us;
  }
  return "[* *]";
}

std::string RedisModel::run_client_command(const Call& call, const Words& words) {
  if (words[1] == "KILL") {
    const auto index = static_cast<size_t>(number_in(words[3]));
    Client& victim = clients_[index];
    const bool was_alive = !victim.killed;
    const ConnectionHistory::End end = episode_->connections[index].end;
    // A lost connection is not found, and its last write may still be on its way.
    if (end == ConnectionHistory::End::kLost && call.reply == "0") return "0";
    victim.killed = true;
    require(Rule::kKill, end != ConnectionHistory::End::kOpen);
    if (ignored_->contains(Rule::kKill)) return "*";
    victim.channels.clear();
    return end == ConnectionHistory::End::kLost ? "*" : was_alive ? "1" : "0";
  }
  // The nodes' clocks drift, so a pause may end a little early.
  constexpr int64_t kLeastUsPerMs = 990;
  paused_until_us_ =
      words[1] == "PAUSE"
          ? std::max(paused_until_us_, call.sent_us + number_in(words[2]) * kLeastUsPerMs)
          : 0;
  return "OK";
}

void RedisModel::require_no_pause(const Call& call) {
  require(Rule::kPause, call.answered_us >= paused_until_us_);
}

// --- Subscribers.

std::string RedisModel::change_subscription(const Call& call, const Words& words) {
  const std::string& channel = words[1];
  Client& client = clients_[call.request.connection];
  const bool subscribes = words[0] == "SUBSCRIBE";
  const bool changes =
      subscribes ? client.channels.insert(channel).second : client.channels.erase(channel) != 0;
  if (changes && call.outcome == Call::Outcome::kAnswered && checks_channel(channel)) {
    // The confirmation separates the channel's earlier pushes from its later ones.
    const std::vector<Push>& pushes = episode_->connections[call.request.connection].pushes;
    for (size_t i = 0; i < pushes.size(); ++i) {
      if (pushes[i].channel == channel)
        fits_ = fits_ && client.explained[i] == (i < call.pushes_before);
    }
  }
  return array_of(
      {subscribes ? "subscribe" : "unsubscribe", channel, std::to_string(client.channels.size())});
}

std::string RedisModel::publish(const Call& call, const Words& words) {
  require_no_pause(call);
  const size_t receivers = deliver(words[1], words[2]);
  return count_is_certain(call, words[1]) ? std::to_string(receivers) : "*";
}

// Nodes learn of each other's subscribers outside the log, so the count is exact only while the
// subscribers stay the same.
bool RedisModel::count_is_certain(const Call& publish, const std::string& channel) const {
  if (ignored_->contains(Rule::kPublishCount)) return false;
  return std::ranges::none_of(episode_->calls, [&](const Call& other) {
    const Words& words = other.request.commands.front();
    const bool changes_count = (words[0].ends_with("SUBSCRIBE") && words[1] == channel) ||
                               (words[0] == "CLIENT" && words[1] == "KILL");
    return changes_count && other.sent_us <= publish.answered_us &&
           publish.sent_us <= other.answered_us;
  });
}

size_t RedisModel::deliver(const std::string& channel, const std::string& text) {
  size_t receivers = 0;
  for (size_t i = 0; i < clients_.size(); ++i) {
    if (!clients_[i].channels.contains(channel)) continue;
    ++receivers;
    if (checks_channel(channel)) fits_ = fits_ && explain_push(i, channel, text);
  }
  return receivers;
}

bool RedisModel::checks_channel(const std::string& channel) const {
  return !ignored_->contains(channel.starts_with(kEventPrefix) ? Rule::kEvents : Rule::kMessages);
}

// It has to be the next push, or the next that has its place in the order.
bool RedisModel::explain_push(size_t connection, const std::string& channel,
                              const std::string& text) {
  const auto has_place = [&](const std::string& each) {
    return each.starts_with(kEventPrefix) || !ignored_->contains(Rule::kMessageOrder);
  };
  const ConnectionHistory& history = episode_->connections[connection];
  std::vector<bool>& explained = clients_[connection].explained;
  for (size_t i = 0; i < explained.size(); ++i) {
    if (explained[i]) continue;
    const Push& push = history.pushes[i];
    if (push.channel == channel && push.text == text) return explained[i] = true;
    if (has_place(push.channel) && has_place(channel)) return false;
  }
  // A connection that ends loses what was still on its way.
  return history.end != ConnectionHistory::End::kOpen;
}

// --- For the search.

int64_t RedisModel::next_push_us() const {
  int64_t earliest_us = kNeverUs;
  for (size_t i = 0; i < clients_.size(); ++i) {
    const std::vector<Push>& pushes = episode_->connections[i].pushes;
    for (size_t at = 0; at < pushes.size(); ++at) {
      if (!clients_[i].explained[at]) earliest_us = std::min(earliest_us, pushes[at].arrived_us);
    }
  }
  return earliest_us;
}

bool RedisModel::explains_the_rest() const {
  for (size_t i = 0; i < clients_.size(); ++i) {
    const bool closed = episode_->connections[i].end == ConnectionHistory::End::kClosedByServer;
    if (closed && !clients_[i].killed && !ignored_->contains(Rule::kKill)) return false;
  }
  return next_push_us() == kNeverUs;
}

std::string RedisModel::fingerprint() const {
  std::string text = base::concat(script_cached_ ? "s" : "", paused_until_us_, " ", time_us_);
  for (const auto& [key, number] : numbers_) text += base::concat(" ", key, "=", number);
  for (const auto& [key, list] : lists_) text += base::concat(" ", key, array_of(list));
  for (const Client& client : clients_) {
    for (const bool each : client.explained) text += each ? '1' : '0';
    text += base::concat("|", client.touched ? "t" : "", client.watch_failed ? "f" : "",
                         client.killed ? "k" : "");
    for (const std::string& key : client.watched) text += base::concat(" w", key);
    for (const std::string& channel : client.channels) text += base::concat(" c", channel);
  }
  return text;
}

}  // namespace kvorum::simulation::applications
