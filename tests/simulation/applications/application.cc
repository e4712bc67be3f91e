#include "tests/simulation/applications/application.h"

#include <string_view>
#include <utility>

#include "base/text.h"
#include "resp/request.h"
#include "tests/support/refusal.h"

namespace kvorum::simulation::applications {

namespace {

using ReplyType = resp::Reply::Type;

constexpr Endpoint kApplicationEndpoint = kFirstClient + 900;

std::string reply_text(const resp::Reply& reply) {
  if (reply.type == ReplyType::kNull) return "nil";
  if (reply.type == ReplyType::kInteger) return std::to_string(reply.integer);
  if (reply.type == ReplyType::kError) {
    return reply.text.starts_with("NOSCRIPT") ? "-NOSCRIPT" : "-" + reply.text;
  }
  if (reply.type != ReplyType::kArray && reply.type != ReplyType::kPush) return reply.text;
  std::string text;
  for (const resp::Reply& element : reply.elements) {
    text += (text.empty() ? "" : " ") + reply_text(element);
  }
  return base::concat("[", text, "]");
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
  episode_.connections.push_back({.place = std::move(place)});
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
    end_connection(index, connection.doomed ? ConnectionHistory::End::kLost
                                            : ConnectionHistory::End::kClosedByServer);
  };
  connection.node = node;
  connection.id = world_.network.dial(kApplicationEndpoint, node, std::move(end));
  std::string setup;
  append_words(setup, {"HELLO", "3"});  // so that a subscriber can send any command
  append_words(setup, {"CLIENT", "ID"});
  world_.network.send(connection.id, Side::kDialler, std::move(setup));
  return index;
}

bool Application::idle() const {
  for (const Connection& connection : connections_) {
    if (!connection.client_id.has_value() || !connection.pending.empty()) return false;
  }
  return steps_over_ == steps_.size();
}

void Application::expect_loss_of(Endpoint node) {
  for (Connection& each : connections_) each.doomed = each.doomed || each.node == node;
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
  if (!is_open(request.connection)) return finish_step(step);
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
    if (words[0] == "CLIENT" && words[1] == "KILL") {
      const size_t victim = base::parse_integer<size_t>(words[3]).value();
      words[3] = std::to_string(connections_[victim].client_id.value());
    }
    append_words(bytes, words);
  }
  if (request.transaction) append_words(bytes, {"EXEC"});
  return bytes;
}

// --- Receiving.

void Application::received(size_t index, const resp::Reply& reply) {
  Connection& connection = connections_[index];
  if (!connection.client_id.has_value()) {
    if (reply.type == ReplyType::kInteger) connection.client_id = reply.integer;
    return;
  }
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
  call.outcome =
      is_error && is_refusal(reply.text) ? Call::Outcome::kRefused : Call::Outcome::kAnswered;
  call.answered_us = world_.now_us();
  call.pushes_before = episode_.connections[index].pushes.size();
  connections_[index].pending.pop_front();
  finish_step(pending.step);
}

void Application::end_connection(size_t index, ConnectionHistory::End end) {
  world_.print("  c", index, " ends");
  episode_.connections[index].end = end;
  world_.network.close(connections_[index].id, Side::kDialler);
  for (const Pending& each : std::exchange(connections_[index].pending, {})) finish_step(each.step);
}

}  // namespace kvorum::simulation::applications
