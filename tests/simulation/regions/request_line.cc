#include "tests/simulation/regions/request_line.h"

#include <algorithm>
#include <utility>

#include "resp/request.h"
#include "tests/support/refusal.h"

namespace kvorum::simulation {

Words words_of(std::string_view command) {
  Words words;
  while (!command.empty()) {
    const size_t end = std::min(command.find(' '), command.size());
    words.emplace_back(command.substr(0, end));
    command.remove_prefix(std::min(end + 1, command.size()));
  }
  return words;
}

std::string reply_text(const resp::Reply* reply) {
  using Type = resp::Reply::Type;
  if (reply == nullptr) return "closed";
  if (reply->type == Type::kNull) return "nil";
  if (reply->type == Type::kInteger) return std::to_string(reply->integer);
  if (reply->type == Type::kError) return "-" + reply->text;
  if (reply->type != Type::kArray && reply->type != Type::kPush) return reply->text;
  std::string text = "[";
  for (const resp::Reply& element : reply->elements) {
    text += (text.size() > 1 ? " " : "") + reply_text(&element);
  }
  return text + "]";
}

Fate fate_of(const resp::Reply* reply) {
  if (reply == nullptr) return Fate::kUnknown;
  if (reply->type != resp::Reply::Type::kError) return Fate::kDone;
  std::string_view error = reply->text;
  if (error.starts_with("TIMEOUT ")) return Fate::kUnknown;
  if (is_refusal(error) || error.starts_with("EXECABORT ")) return Fate::kRefused;
  const std::string_view code = error.substr(0, error.find(' '));
  const bool of_regions = code == "READONLY" || code == "BACKLOG" || code == "REMOVED";
  return of_regions ? Fate::kRefused : Fate::kFailed;
}

void RequestLine::open(Endpoint node) {
  close();
  node_ = node;
  ConnectionEnd end;
  end.connected = [] {};
  end.received = [this](const std::string& bytes) { received(bytes); };
  end.closed = [this](std::string_view) { close(); };
  connection_ = world_.network.dial(kFirstClient, node, std::move(end));
}

void RequestLine::close() {
  world_.network.close(std::exchange(connection_, 0), Side::kDialler);
  reader_ = {};
  unsent_.clear();
  for (const Answer& answer : std::exchange(waiting_, {})) {
    if (answer) answer(nullptr);
  }
}

void RequestLine::ask(const Words& words, Answer answer) {
  if (unsent_.empty()) world_.queue.after(0, [this] { flush(); });
  resp::append_request(unsent_, std::vector<std::string_view>(words.begin(), words.end()));
  waiting_.push_back(std::move(answer));
  ++asked_;
  if (!world_.trace.printing()) return;
  std::string line = base::concat("  connection ", connection_, " asks node ", node_, ":");
  for (const std::string& word : words) line += base::concat(" ", word.substr(0, 24));
  world_.print(line);
}

void RequestLine::flush() {
  if (!is_open()) return close();
  world_.network.send(connection_, Side::kDialler, std::exchange(unsent_, {}));
  world_.queue.after(patience_us_, [this, asked = asked_] {
    if (asked_ - waiting_.size() < asked) close();
  });
}

void RequestLine::received(const std::string& bytes) {
  reader_.feed(bytes);
  resp::Reply reply;
  while (!waiting_.empty() && reader_.next(reply) == resp::ReplyReader::Result::kReply) {
    if (world_.trace.printing()) {
      world_.print("  connection ", connection_, " hears: ", reply_text(&reply).substr(0, 160));
    }
    const Answer answer = std::move(waiting_.front());
    waiting_.pop_front();
    if (answer) answer(&reply);
  }
}

}  // namespace kvorum::simulation
