#include "tests/simulation/pinned_client.h"

#include <string_view>
#include <utility>

#include "resp/request.h"
#include "tests/support/refusal.h"

namespace kvorum::simulation {

void PinnedClient::connect() {
  constexpr Endpoint kFirstPinnedClient = kFirstClient + 700;
  if (deliveries_.calm && deliveries_.removed == node_) return reconnect();
  ConnectionEnd end;
  end.connected = [this] { flush(); };
  end.received = [this](const std::string& bytes) { received(bytes); };
  end.closed = [this](std::string_view) {
    if (set_up()) closed_by_node();
    reconnect();
  };
  connection_ = world_.network.dial(kFirstPinnedClient + node_, node_, std::move(end));
  for (const CommandWords& words : setup()) {
    send(words);
    ++setup_replies_;
  }
}

void PinnedClient::reconnect() {
  world_.network.close(std::exchange(connection_, 0), Side::kDialler);
  reader_ = {};
  out_.clear();
  setup_replies_ = 0;
  const int64_t longest_us = deliveries_.calm ? 60'000 : 600'000;
  world_.queue.after(world_.random.between(1000, longest_us), [this] { connect(); });
}

void PinnedClient::send(const CommandWords& words) {
  resp::append_request(out_, std::vector<std::string_view>(words.begin(), words.end()));
  if (!world_.trace.printing()) return;
  std::string line = base::concat("  connection ", connection_, " asks node ", node_, ":");
  for (const std::string& word : words) line += base::concat(" ", word.substr(0, 20));
  world_.print(line);
}

void PinnedClient::flush() {
  world_.network.send(connection_, Side::kDialler, std::exchange(out_, {}));
}

void PinnedClient::received(const std::string& bytes) {
  reader_.feed(bytes);
  resp::Reply reply;
  while (connection_ != 0 && reader_.next(reply) == resp::ReplyReader::Result::kReply) {
    world_.print("  connection ", connection_, " at node ", node_,
                 " hears: ", reply.text.substr(0, 80), " ", reply.integer, " ",
                 reply.elements.empty() ? "" : reply.elements.back().text.substr(0, 20));
    if (set_up()) {
      arrived(reply);
    } else if (reply.type == resp::Reply::Type::kError && !reply.text.starts_with("BUSYGROUP")) {
      reconnect();
    } else if (--setup_replies_ == 0) {
      begin();
    }
  }
}

void PinnedClient::judge_error(const std::string& error) {
  const bool explained = deliveries_.calm ? is_refusal(error) && deliveries_.removed == node_
                                          : is_refusal(error) || error.starts_with("TIMEOUT");
  if (!explained) report(base::concat("no fault explains the error ", error));
}

void PinnedClient::report(const std::string& error) {
  if (!error.empty()) world_.fail("connection ", connection_, " at node ", node_, ": ", error);
}

}  // namespace kvorum::simulation
