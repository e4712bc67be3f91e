#include "tests/simulation/shards/broadcast_clients.h"

#include <utility>

#include "tests/simulation/shards/shard_sites.h"

namespace kvorum::simulation {

void BroadcastClients::start() {
  const Endpoint node = any_node_of(federation_, world_.random).id();
  if (subscribers_[node].connection == 0) subscribe(node);
  if (!publisher_.is_open() || world_.random.one_in(100)) publisher_.open(node);
  publisher_.ask({"PUBLISH", "news", std::to_string(++published_)});
  world_.queue.after(world_.random.between(1000, 60'000), [this] { start(); });
}

void BroadcastClients::subscribe(Endpoint node) {
  Subscriber& subscriber = subscribers_[node];
  world_.network.close(std::exchange(subscriber, {}).connection, Side::kDialler);
  ConnectionEnd end;
  end.connected = [] {};
  end.closed = [&](std::string_view) { subscriber.connection = 0; };
  end.received = [&, node](const std::string& bytes) {
    subscriber.reader.feed(bytes);
    for (resp::Reply push; subscriber.reader.next(push) == resp::ReplyReader::Result::kReply;) {
      if (push.elements.size() != 3 || push.elements[0].text != "message") continue;
      const std::string& text = push.elements[2].text;
      if (!subscriber.got.insert(text).second)
        world_.fail("node ", node, " repeats message ", text);
    }
  };
  subscriber.connection = world_.network.dial(kFirstClient, node, std::move(end));
  world_.network.send(subscriber.connection, Side::kDialler,
                      "*2\r\n$5\r\nHELLO\r\n$1\r\n3\r\n*2\r\n$9\r\nSUBSCRIBE\r\n$4\r\nnews\r\n");
}

void BroadcastClients::demand_delivery() {
  for (const Site& site : federation_.sites()) {
    for (const auto& node : site.nodes()) subscribe(node->id());
  }
  federation_.run_for(100'000);
  for (Site& site : federation_.sites()) federation_.insist(site, {"PUBLISH", "news", site.name()});
  federation_.run_for(500'000);
  for (const auto& [node, subscriber] : subscribers_) {
    for (const Site& site : federation_.sites()) {
      if (!subscriber.got.contains(site.name()))
        world_.fail("healed, and still node ", node, " gets no message from shard ", site.name());
    }
  }
}

}  // namespace kvorum::simulation
