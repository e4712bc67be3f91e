#include "tests/simulation/request_subscriber.h"

#include <string>
#include <string_view>
#include <utility>

#include "resp/request.h"

namespace kvorum::simulation {

namespace {

constexpr Endpoint kFirstRequestSubscriber = kFirstClient + 400;
constexpr int64_t kResubscribeUs = 100'000;

}  // namespace

void RequestSubscriber::connect() {
  ConnectionEnd end;
  end.connected = [this] {
    world_.network.send(connection_, Side::kDialler, resp::encode_request({"HELLO", "3"}));
  };
  end.closed = [this](std::string_view) { reconnect(); };
  end.received = [this](std::string bytes) {
    reader_.feed(bytes);
    resp::Reply reply;
    while (reader_.next(reply) == resp::ReplyReader::Result::kReply) arrived(reply);
  };
  connection_ = world_.network.dial(kFirstRequestSubscriber + node_, node_, std::move(end));
}

void RequestSubscriber::reconnect() {
  world_.network.close(std::exchange(connection_, 0), Side::kDialler);
  reader_ = {};
  heard_.clear();
  world_.queue.after(kResubscribeUs, [this] { connect(); });
}

void RequestSubscriber::arrived(const resp::Reply& reply) {
  if (reply.type == resp::Reply::Type::kError) return reconnect();
  if (reply.type != resp::Reply::Type::kPush) {  // HELLO is answered
    return world_.network.send(connection_, Side::kDialler,
                               resp::encode_request({"SUBSCRIBE", kRequestChannel}));
  }
  if (reply.elements.at(0).text != "message") return;
  const std::string& text = reply.elements.at(2).text;
  world_.print("  the subscriber at node ", node_, " hears: ", text);
  const size_t number = base::parse_integer<size_t>(text).value_or(history_.size());
  if (number >= history_.size() || !history_[number].publishes) {
    return world_.fail("node ", node_, " delivers a message that nobody has published: ", text);
  }
  if (!heard_.insert(number).second) {
    return world_.fail("node ", node_, " delivers the message of request ", number, " twice");
  }
  if (!history_[number].heard_at.has_value()) history_[number].heard_at = logs_.committed();
  world_.faults.count(Fault::kMessageHeard);
}

}  // namespace kvorum::simulation
