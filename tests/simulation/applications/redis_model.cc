#include "tests/simulation/applications/redis_model.h"

#include <algorithm>
#include <string_view>
#include <utility>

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

RedisModel::RedisModel(const Episode& episode, const Rules& ignored,
                       std::optional<size_t> subscriber)
    : episode_(&episode),
      ignored_(&ignored),
      subscriber_(subscriber),
      clients_(episode.connections.size()) {
  std::set<std::string> uncertain;
  for (const Call& call : episode.calls) {
    if (has_uncertain_message(call)) uncertain.insert(message_of(call.request).value().text);
  }
  for (size_t i = 0; i < clients_.size(); ++i) {
    for (const Push& push : episode.connections[i].pushes) {
      clients_[i].explained.push_back(!checks_channel(i, push.channel) ||
                                      uncertain.contains(push.text));
    }
  }
}

bool RedisModel::execute(const Call& call) {
  require(call.answered() ? Rule::kKill : Rule::kKillFence,
          !clients_[call.request.connection].killed);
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
  } else if (call.words()[0] == "WATCH") {
    client.watch_failed = true;
  } else if (call.words()[0] == "EVAL" && call.words()[1] == kIncrementScript) {
    script_ = std::max(script_, Cached::kPerhaps);  // by the node that was asked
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
  if (name == "PUBLISH") return publish(call);
  if (name == "PUBSUB") return array_of({words[2], count_subscribers(call, words[2])});
  if (name == "XADD" || name == "XREAD" || name == "XRANGE") return run_stream_command(call, words);
  if (name == "CHANGES") {
    // Only INCR changes the key, so its value is the number of its changes.
    if (ignored_->contains(Rule::kChanges) || words[1] == "NOW") return "*";
    return numbers_.contains(words[3]) ? std::to_string(numbers_[words[3]]) : "0";
  }
  if (name == "TIME" || (name == "EVAL" && words[1] == kTimeScript)) return tell_time(call);
  if (name == "SCRIPT" || name.starts_with("EVAL")) return run_script_command(call, words);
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

// XADD stream * field value; XRANGE stream - +; XREAD COUNT 1 BLOCK ms STREAMS stream $
std::string RedisModel::run_stream_command(const Call& call, const Words& words) {
  if (words[0] == "XRANGE") return array_of(entries_);
  if (words[0] == "XREAD") {
    if (call.answered()) clients_[call.request.connection].reads_stream = &call;
    return call.reply;
  }
  require_no_pause(call);
  entries_.push_back(array_of({"*", array_of({words[3], words[4]})}));
  for (Client& client : clients_) {
    const Call* reader = std::exchange(client.reads_stream, nullptr);
    if (reader == nullptr) continue;
    // A reader that times out has waited for half of its time at least.
    const bool too_late = reader->reply == "nil" &&
                          call.answered_us >= reader->sent_us + number_in(reader->words()[4]) * 500;
    const std::string served = array_of({words[1], array_of({entries_.back()})});
    fits_ = fits_ && (too_late || reply_matches(served, reader->reply));
  }
  return "*";
}

void RedisModel::changed(const std::string& key, const std::string& event) {
  for (Client& client : clients_) client.touched = client.touched || client.watched.contains(key);
  deliver(kEventPrefix + key, event);
}

// --- Scripts, time and clients.

std::string RedisModel::run_script_command(const Call& call, const Words& words) {
  if (words[0] == "EVAL" && words[1] == kAnnounceScript) {
    write(call, {"INCR", words[3]});
    return publish(call);
  }
  if (words[0] == "EVAL") {
    script_ = std::max(script_, Cached::kPerhaps);
    return write(call, {"INCR", words[3]});
  }
  const bool known = !ignored_->contains(Rule::kScriptCache) && script_ != Cached::kPerhaps;
  if (words[0] == "EVALSHA") {
    const bool found = known ? script_ == Cached::kYes : call.reply != "-NOSCRIPT";
    return found ? write(call, {"INCR", words[3]}) : "-NOSCRIPT";
  }
  if (words[1] == "EXISTS") return !known ? "[*]" : script_ == Cached::kYes ? "[1]" : "[0]";
  script_ = words[1] == "LOAD" ? Cached::kYes : Cached::kNo;
  return script_ == Cached::kYes ? kIncrementSha : "OK";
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

std::string RedisModel::kill(const Call& call, size_t connection) {
  Client& victim = clients_[connection];
  const bool was_alive = !victim.killed;
  const ConnectionHistory::End end = episode_->connections[connection].end;
  const bool may_be_gone =
      end == ConnectionHistory::End::kLost ||
      (end == ConnectionHistory::End::kClosedByServer && may_be_disconnected(connection));
  // A lost connection is not found, and its last write may still be on its way.
  if (may_be_gone && call.reply == "0") return "0";
  victim.killed = true;
  require(Rule::kKill, end != ConnectionHistory::End::kOpen);
  if (ignored_->contains(Rule::kKill)) return "*";
  victim.channels.clear();
  return may_be_gone ? "*" : was_alive ? "1" : "0";
}

// A fault may close a subscriber that could miss something, and a blocked client whose outcome is
// unknown. A node that has just started also closes a client whose MULTI it has to refuse.
bool RedisModel::may_be_disconnected(size_t connection) const {
  const bool restarted = episode_->connections[connection].node_restarted;
  if (!restarted && !ignored_->contains(Rule::kStaysConnected)) return false;
  return std::ranges::any_of(episode_->calls, [&](const Call& call) {
    return call.request.connection == connection &&
           (call.words()[0] == "SUBSCRIBE" || call.words()[0] == "BLPOP" ||
            (restarted && call.request.transaction && !call.answered()));
  });
}

std::string RedisModel::run_client_command(const Call& call, const Words& words) {
  if (const auto victim = connection_named(words, "KILL")) return kill(call, *victim);
  if (words[1] == "LIST") return "*";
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
  const size_t connection = call.request.connection;
  Client& client = clients_[connection];
  const bool subscribes = words[0] == "SUBSCRIBE";
  const bool changes = subscribes ? client.channels.emplace(channel, &call).second
                                  : client.channels.erase(channel) != 0;
  if (changes && call.answered() && checks_channel(connection, channel)) {
    // The confirmation separates the channel's earlier pushes from its later ones.
    const std::vector<Push>& pushes = episode_->connections[connection].pushes;
    for (size_t i = 0; i < pushes.size(); ++i) {
      if (pushes[i].channel != channel || client.explained[i] == (i < call.pushes_before)) continue;
      // An uncertain message counts as explained from the beginning.
      fits_ = fits_ && std::ranges::any_of(episode_->calls, [&](const Call& other) {
                return has_uncertain_message(other) &&
                       message_of(other.request).value().text == pushes[i].text;
              });
    }
  }
  return array_of(
      {subscribes ? "subscribe" : "unsubscribe", channel, std::to_string(client.channels.size())});
}

std::string RedisModel::publish(const Call& call) {
  if (has_uncertain_message(call)) return "*";
  require_no_pause(call);
  const Message message = message_of(call.request).value();
  deliver(message.channel, message.text);
  return count_subscribers(call, message.channel);
}

// Nodes learn of each other's subscribers outside the log, so the count is exact only while the
// subscribers stay the same.
std::string RedisModel::count_subscribers(const Call& call, const std::string& channel) const {
  const auto changes_count = [&](const Call& other) {
    const Words& words = other.words();
    const bool concerns_channel = (words[0].ends_with("SUBSCRIBE") && words[1] == channel) ||
                                  connection_named(words, "KILL").has_value();
    return concerns_channel && other.sent_us <= call.answered_us &&
           call.sent_us <= other.answered_us;
  };
  if (ignored_->contains(Rule::kPublishCount) ||
      std::ranges::any_of(episode_->calls, changes_count)) {
    return "*";
  }
  return std::to_string(std::ranges::count_if(
      clients_, [&](const Client& client) { return client.channels.contains(channel); }));
}

void RedisModel::deliver(const std::string& channel, const std::string& text) {
  for (size_t i = 0; i < clients_.size(); ++i) {
    if (clients_[i].channels.contains(channel) && checks_channel(i, channel))
      fits_ = fits_ && explain_push(i, channel, text);
  }
}

bool RedisModel::checks_channel(size_t connection, const std::string& channel) const {
  if (channel.starts_with(kEventPrefix)) return !ignored_->contains(Rule::kEvents);
  return !ignored_->contains(Rule::kMessages) && subscriber_.value_or(connection) == connection;
}

// Whether pushes on these two channels have to arrive in the order in which they were caused.
bool RedisModel::keeps_order(const std::string& channel, const std::string& other) const {
  const bool is_event = channel.starts_with(kEventPrefix);
  const bool same_kind = is_event == other.starts_with(kEventPrefix);
  if (is_event && same_kind) return true;
  return !ignored_->contains(Rule::kMessageOrder) &&
         (same_kind || !ignored_->contains(Rule::kMixedOrder));
}

// It has to be the next push, or the next that has its place in the order.
bool RedisModel::explain_push(size_t connection, const std::string& channel,
                              const std::string& text) {
  if (ignored_->contains(Rule::kLastMessages) && unsubscribes_first(connection, channel))
    return true;
  const ConnectionHistory& history = episode_->connections[connection];
  std::vector<bool>& explained = clients_[connection].explained;
  for (size_t i = 0; i < explained.size(); ++i) {
    if (explained[i]) continue;
    const Push& push = history.pushes[i];
    if (push.channel == channel && push.text == text) return explained[i] = true;
    if (keeps_order(push.channel, channel)) return false;
  }
  // A connection that ends loses what was still on its way.
  return history.end != ConnectionHistory::End::kOpen;
}

// Whether the subscription ends with an UNSUBSCRIBE, and has no further push before that.
bool RedisModel::unsubscribes_first(size_t connection, const std::string& channel) const {
  const Client& client = clients_[connection];
  const Call* subscribe = client.channels.at(channel);
  const std::vector<Push>& pushes = episode_->connections[connection].pushes;
  for (const Call& call : episode_->calls) {
    if (&call < subscribe || call.request.connection != connection ||
        call.words()[0] != "UNSUBSCRIBE" || call.words()[1] != channel) {
      continue;
    }
    const size_t end = call.answered() ? call.pushes_before : pushes.size();
    for (size_t i = 0; i < end; ++i) {
      if (pushes[i].channel == channel && !client.explained[i]) return false;
    }
    return true;
  }
  return false;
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
    const bool has_reason =
        clients_[i].killed || may_be_disconnected(i) || ignored_->contains(Rule::kKill);
    const Call* reader = clients_[i].reads_stream;
    if ((closed && !has_reason) || (reader != nullptr && reader->reply != "nil")) return false;
  }
  return next_push_us() == kNeverUs;
}

std::string RedisModel::fingerprint() const {
  std::string text = base::concat(static_cast<int>(script_), " ", paused_until_us_, " ", time_us_,
                                  array_of(entries_));
  for (const auto& [key, number] : numbers_) text += base::concat(" ", key, "=", number);
  for (const auto& [key, list] : lists_) text += base::concat(" ", key, array_of(list));
  for (const Client& client : clients_) {
    for (const bool each : client.explained) text += each ? '1' : '0';
    text += base::concat("|", client.touched ? "t" : "", client.watch_failed ? "f" : "",
                         client.killed ? "k" : "", client.reads_stream != nullptr ? "r" : "");
    for (const std::string& key : client.watched) text += base::concat(" w", key);
    for (const auto& [channel, call] : client.channels) text += base::concat(" c", channel);
  }
  return text;
}

}  // namespace kvorum::simulation::applications
