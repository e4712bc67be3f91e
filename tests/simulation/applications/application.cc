#include "tests/simulation/applications/application.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "resp/request.h"
#include "tests/support/refusal.h"

namespace kvorum::simulation::applications {

namespace {

using ReplyType = resp::Reply::Type;

constexpr Endpoint kApplicationEndpoint = kFirstClient + 900;
constexpr int64_t kSetupRetryUs = 20'000;
constexpr int64_t kLastListingUs = 30'000;

std::string reply_text(const resp::Reply& reply) {
  if (reply.type == ReplyType::kNull) return "nil";
  if (reply.type == ReplyType::kInteger) return std::to_string(reply.integer);
  if (reply.type == ReplyType::kError) {
    // The model knows these errors by their first word.
    const std::string code = reply.text.substr(0, reply.text.find(' '));
    return "-" + (code == "NOSCRIPT" || code == "NOPOSITION" ? code : reply.text);
  }
  if (reply.type != ReplyType::kArray && reply.type != ReplyType::kPush &&
      reply.type != ReplyType::kMap) {
    return reply.text;
  }
  std::string text;
  for (const resp::Reply& element : reply.elements) {
    text += (text.empty() ? "" : " ") + reply_text(element);
  }
  return base::concat("[", text, "]");
}

bool shows_blocked(std::string_view client_line) {
  return std::ranges::any_of(base::split(client_line, " "), [](std::string_view field) {
    return field.starts_with("flags=") && field.find('b') != std::string_view::npos;
  });
}

// The connection whose id a command needs.
std::optional<size_t> subject_of(const Words& words) {
  const std::optional<size_t> victim = connection_named(words, "KILL");
  return victim.has_value() ? victim : connection_named(words, "LIST");
}

void append_words(std::string& bytes, const Words& words) {
  resp::append_request(bytes, std::vector<std::string_view>(words.begin(), words.end()));
}

}  // namespace

Application::~Application() {
  for (const Connection& each : connections_) world_.network.close(each.id, Side::kDialler);
}

size_t Application::connect(Endpoint node, std::string place) {
  const size_t index = connections_.size();
  episode_.connections.push_back(
      {.place = std::move(place), .node = node, .node_restarted = restarted_nodes_.contains(node)});
  Connection& connection = connections_.emplace_back();
  ConnectionEnd end;
  end.connected = [] {};
  end.received = [this, index, &connection](const std::string& bytes) {
    connection.reader.feed(bytes);
    resp::Reply reply;
    while (is_open(index) && connection.reader.next(reply) == resp::ReplyReader::Result::kReply) {
      received(index, reply);
    }
  };
  end.closed = [this, index, &connection](std::string_view) {
    // A node that does not know the users yet may refuse HELLO, and close the connection.
    const bool starting =
        episode_.connections[index].node_restarted && !connection.client_id.has_value();
    end_connection(index, connection.doomed || starting ? ConnectionHistory::End::kLost
                                                        : ConnectionHistory::End::kClosedByServer);
  };
  connection.doomed = ending_nodes_.contains(node);
  connection.id = world_.network.dial(kApplicationEndpoint, node, std::move(end));
  send_setup(index);
  return index;
}

void Application::send_setup(size_t index) {
  if (!is_open(index)) return;
  std::string setup;
  append_words(setup, {"HELLO", "3"});  // so that a subscriber can send any command
  append_words(setup, {"CLIENT", "ID"});
  connections_[index].setup_replies = 2;
  world_.network.send(connections_[index].id, Side::kDialler, std::move(setup));
}

void Application::received_setup(size_t index, const resp::Reply& reply) {
  Connection& connection = connections_[index];
  if (reply.type == ReplyType::kMap) connection.speaks_resp3 = true;
  if (--connection.setup_replies != 0) return;
  if (connection.speaks_resp3 && reply.type == ReplyType::kInteger) {
    connection.client_id = reply.integer;
  } else {
    world_.queue.after(kSetupRetryUs, [this, index] { send_setup(index); });
  }
}

bool Application::idle() const {
  for (size_t i = 0; i < connections_.size(); ++i) {
    const Connection& connection = connections_[i];
    if (is_open(i) && (!connection.client_id.has_value() || !connection.pending.empty()))
      return false;
  }
  return steps_over_ == steps_.size();
}

// --- Faults.

void Application::expect_loss_of(Endpoint node) {
  ending_nodes_.insert(node);
  for (size_t i = 0; i < connections_.size(); ++i) {
    if (episode_.connections[i].node == node) connections_[i].doomed = true;
  }
}

void Application::expect_start_of(Endpoint node) {
  ending_nodes_.erase(node);
  restarted_nodes_.insert(node);
}

void Application::note_absence(Endpoint node, bool begins) {
  std::vector<Absence>& absences = episode_.absences;
  if (begins) absences.push_back({node, world_.now_us(), 0});
  const auto of_node = [node](const Absence& each) { return each.node == node; };
  std::find_if(absences.rbegin(), absences.rend(), of_node)->to_us = world_.now_us();
}

void Application::note(std::string text) {
  world_.print("fault: ", text);
  episode_.notes.push_back({world_.now_us(), std::move(text)});
}

// --- Sending.

void Application::start(std::vector<Step> steps) {
  steps_ = std::move(steps);
  trigger(std::nullopt, /*pipelined=*/false);
}

void Application::trigger(std::optional<size_t> step, bool pipelined) {
  for (size_t i = 0; i < steps_.size(); ++i) {
    const Trigger& when = steps_[i].trigger;
    if (when.step != step || when.pipelined != pipelined) continue;
    // A microsecond later at least: the checker takes events of one instant for concurrent.
    world_.queue.after(1 + when.delay_us, [this, i] {
      trigger(i, /*pipelined=*/true);
      send_step(steps_[i].request, i);
    });
  }
}

void Application::send_step(const Request& request, std::optional<size_t> step) {
  const std::optional<size_t> subject = subject_of(request.commands.front());
  const bool lacks_id = subject.has_value() && !connections_[*subject].client_id.has_value();
  if (!is_open(request.connection) || lacks_id) return finish_step(step);
  Connection& connection = connections_[request.connection];
  world_.print("  c", request.connection, " sends ", describe(request));
  connection.pending.push_back(
      {episode_.calls.size(), step, request.transaction ? request.commands.size() + 2 : 1});
  episode_.calls.push_back({.request = request, .sent_us = world_.now_us()});
  world_.network.send(connection.id, Side::kDialler, encode(request));
}

void Application::finish_step(std::optional<size_t> step) {
  if (!step.has_value()) return;
  ++steps_over_;
  trigger(step, /*pipelined=*/false);
}

std::string Application::encode(const Request& request) const {
  std::string bytes;
  if (request.transaction) append_words(bytes, {"MULTI"});
  for (Words words : request.commands) {
    if (const std::optional<size_t> subject = subject_of(words)) {
      words[3] = std::to_string(connections_[*subject].client_id.value());
    }
    if (words[0] == "CHANGES") words[1] = connections_[request.connection].position;
    append_words(bytes, words);
  }
  if (request.transaction) append_words(bytes, {"EXEC"});
  return bytes;
}

// --- Receiving.

void Application::received(size_t index, const resp::Reply& reply) {
  Connection& connection = connections_[index];
  if (!connection.client_id.has_value()) return received_setup(index, reply);
  world_.print("  c", index, " receives ", reply_text(reply));
  if (reply.type == ReplyType::kPush && reply.elements.size() == 3 &&
      reply.elements[0].text == "message") {
    episode_.connections[index].pushes.push_back(
        {reply.elements[1].text, reply.elements[2].text, world_.now_us()});
  } else if (connection.pending.empty()) {
    world_.fail("connection ", index, " gets a reply to no command: ", reply_text(reply));
  } else if (--connection.pending.front().replies == 0) {
    answered(index, reply);
  }
}

void Application::answered(size_t index, const resp::Reply& reply) {
  const Pending pending = connections_[index].pending.front();
  Call& call = episode_.calls[pending.call];
  call.reply = reply_text(reply);
  const bool is_error = reply.type == ReplyType::kError;
  if (is_error && reply.text.starts_with("TIMEOUT")) {
    // The command may still take effect, even after later ones of this connection.
    return end_connection(index, ConnectionHistory::End::kLost);
  }
  if (!is_error && connection_named(call.words(), "LIST").has_value()) {
    call.reply = shows_blocked(reply.text) ? kListedAsBlocked : kNotListedAsBlocked;
  }
  if (!is_error && call.words()[0] == "CHANGES" && reads_more_changes(call, reply)) return;
  call.outcome =
      is_error && is_refusal(reply.text) ? Call::Outcome::kRefused : Call::Outcome::kAnswered;
  call.answered_us = world_.now_us();
  call.pushes_before = episode_.connections[index].pushes.size();
  connections_[index].pending.pop_front();
  if (!asks_again(call, pending.step)) finish_step(pending.step);
}

// One CHANGES reads only a piece of the log, so the call goes on while the position moves.
bool Application::reads_more_changes(Call& call, const resp::Reply& reply) {
  if (reply.elements.size() != 2) return false;
  Connection& connection = connections_[call.request.connection];
  connection.changes += reply.elements[1].elements.size();
  const std::string& next = reply.elements[0].text;
  if (std::exchange(connection.position, next) == next) {
    call.reply = std::to_string(connection.changes);
    return false;
  }
  call.reply.clear();
  connection.pending.front().replies = 1;
  world_.network.send(connection.id, Side::kDialler, encode(call.request));
  return true;
}

// CLIENT LIST is repeated, with growing gaps, until it shows the client as blocked.
bool Application::asks_again(const Call& call, std::optional<size_t> step) {
  if (!step.has_value() || call.reply != kNotListedAsBlocked) return false;
  const auto first = std::ranges::find_if(episode_.calls, [&](const Call& each) {
    return each.request.connection == call.request.connection && each.words() == call.words();
  });
  const int64_t asked_us = world_.now_us() - first->sent_us;
  if (asked_us > kLastListingUs) return false;
  world_.queue.after(1 + asked_us, [this, step] { send_step(steps_[*step].request, step); });
  return true;
}

void Application::end_connection(size_t index, ConnectionHistory::End end) {
  world_.print("  c", index, " ends");
  episode_.connections[index].end = end;
  world_.network.close(connections_[index].id, Side::kDialler);
  for (const Pending& each : std::exchange(connections_[index].pending, {})) finish_step(each.step);
}

}  // namespace kvorum::simulation::applications
