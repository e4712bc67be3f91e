#include "tests/simulation/caching_client.h"

#include <utility>

#include "resp/request.h"

namespace kvorum::simulation {

namespace {

constexpr Endpoint kCachingEndpoint = kFirstClient + 500;
// Between the last reply of a round and the next round.
constexpr int64_t kCacheRoundUs = 50'000;
// For ticks, drifting clocks, and rounds during which the node is suspended.
constexpr int64_t kCacheToleranceUs = 300'000;

}  // namespace

void CachingClient::connect() {
  do {
    node_ = static_cast<Endpoint>(random_.between(1, world_.parameters.nodes));
  } while (world_.parameters.witnesses.contains(node_));
  ConnectionEnd end;
  end.connected = [this] { connected(); };
  end.closed = [this](std::string_view) { connection_lost(); };
  end.received = [this](std::string bytes) {
    reader_.feed(bytes);
    resp::Reply reply;
    while (reader_.next(reply) == resp::ReplyReader::Result::kReply) arrived(reply);
  };
  connection_ = world_.network.dial(kCachingEndpoint, node_, std::move(end));
}

void CachingClient::connected() {
  constexpr const char* kLevels[] = {"linearizable", "session", "prefix"};
  constexpr const char* kModes[] = {"OPTOUT", "NOLOOP", "BCAST"};
  ask({"HELLO", "3"});
  ask({"CLIENT", "CONSISTENCY", random_.pick(kLevels)});
  ask({"CLIENT", "TRACKING", "ON", random_.pick(kModes)});
  begin_round();
}

void CachingClient::connection_lost() {
  world_.network.close(std::exchange(connection_, 0), Side::kDialler);
  reader_ = {};
  unanswered_.clear();
  cache_.clear();
  world_.queue.after(random_.between(1000, 200'000), [this] { connect(); });
}

void CachingClient::ask(std::initializer_list<std::string_view> words) {
  out_ += resp::encode_request(words);
  unanswered_.emplace_back(*words.begin());
}

void CachingClient::begin_round() {
  // One draw to a statement: compilers evaluate the arguments of a call in different orders.
  const char* const suffix = random_.one_in(2) ? "a" : "b";
  const uint64_t group = random_.below(static_cast<uint64_t>(world_.parameters.key_groups));
  key_ = base::concat(random_.one_in(2) ? "r" : "c", group, suffix);
  if (cache_.contains(key_)) {
    ask({"PING"});
  } else {
    // At a follower, a read behind one of these goes to the leader.
    const uint64_t before = random_.below(4);
    if (before == 0) ask({"DEL", "nothing"});
    if (before == 1) ask({"BLPOP", "nothing", "0.05"});
    ask({"GET", key_});
  }
  world_.network.send(connection_, Side::kDialler, std::exchange(out_, {}));
}

void CachingClient::arrived(const resp::Reply& reply) {
  using Type = resp::Reply::Type;
  if (reply.type == Type::kPush) {
    const resp::Reply& keys = reply.elements.at(1);
    if (keys.type == Type::kNull) {
      world_.print("  the cache at node ", node_, " drops everything");
      if (!std::exchange(cache_, {}).empty()) world_.faults.count(Fault::kCacheEmptied);
    }
    for (const resp::Reply& key : keys.elements) {
      world_.print("  the cache at node ", node_, " drops ", key.text);
      if (cache_.erase(key.text) > 0) world_.faults.count(Fault::kCachedKeyDropped);
    }
    return;
  }
  const bool sets_up = unanswered_.front() == "HELLO" || unanswered_.front() == "CLIENT";
  if (sets_up && reply.type == Type::kError) return connection_lost();
  if (unanswered_.front() == "GET" && reply.type != Type::kError) {
    world_.print("  the cache at node ", node_, " keeps ", key_, ": ", reply.text.substr(0, 60));
    cache_[key_] = {reply.text};
  }
  unanswered_.pop_front();
  if (unanswered_.empty()) end_round();
}

// Only the time between rounds counts: a node that does not answer cannot tell anything either.
void CachingClient::end_round() {
  const int64_t limit_us = 3000 * world_.parameters.election_timeout_ms + kCacheToleranceUs;
  for (auto& [key, cached] : cache_) {
    const bool stale = cached.value != model_.value_at(key, model_.last());
    cached.stale_us = stale ? cached.stale_us + kCacheRoundUs : 0;
    if (cached.stale_us <= limit_us) continue;
    world_.fail("node ", node_, " has left a client with an old value of ", key, " for ",
                cached.stale_us / 1000, " ms");
  }
  world_.queue.after(kCacheRoundUs, [this, connection = connection_] {
    if (connection == connection_) begin_round();
  });
}

}  // namespace kvorum::simulation
