#include "tests/simulation/shards/broadcast_clients.h"

#include <utility>

#include "base/text.h"
#include "server/cluster/core/cluster_of.h"
#include "storage/disk/cluster_version.h"
#include "tests/simulation/shards/shard_sites.h"

namespace kvorum::simulation {

void BroadcastClients::start() {
  const Endpoint node = any_node_of(federation_, world_.random).id();
  if (!newest_at_.contains(node) || newest_at_[node]->connection == 0) subscribe(node);
  if (!publisher_.is_open() || world_.random.one_in(100)) {
    publisher_.open(node);
    publishers_site_ = site_of(node);
    ++connections_;
  }
  note_promises();
  publish();
  world_.queue.after(world_.random.between(1000, 60'000), [this] { start(); });
}

// A shard owes its messages to another one as soon as its durable map has that shard, which a
// status shows. A shard of the last release's format does not tell of its leader's crash.
void BroadcastClients::note_promises() {
  SimulatedNode* const sender = federation_.site(publishers_site_).leader();
  if (sender == nullptr) return;
  std::set<size_t>& sites = promised_[publishers_site_];
  sites.insert(publishers_site_);
  if (sender->node()->cluster_status().version < storage::kMessageHandOverVersion) return;
  const storage::ShardId& id = cluster_of(*sender->node()).identity().incarnation;
  for (const Site& site : federation_.sites()) {
    if (sites.contains(site.index()) || site.leader() == nullptr) continue;
    const storage::ShardMap* const map = shard_map_at(*site.leader());
    server::ShardLeader* const leader = server::shards_of(*site.leader()->node()).leader();
    if (map == nullptr || leader == nullptr) continue;
    const server::ShardLink* const link = leader->links().to_shard(id, map->deployment);
    if (link != nullptr && link->status.map->index_of(map->shards[map->self].id).has_value())
      sites.insert(site.index());
  }
}

void BroadcastClients::publish() {
  const size_t number = messages_.size();
  messages_.push_back({connections_, promised_[publishers_site_]});
  publisher_.ask({"PUBLISH", "news", std::to_string(number)},
                 [this, number](const resp::Reply* reply) {
                   messages_[number].answered = fate_of(reply) == Fate::kDone;
                 });
}

void BroadcastClients::subscribe(Endpoint node) {
  Subscription& subscription = subscriptions_.emplace_back();
  subscription.node = node;
  newest_at_[node] = &subscription;
  ConnectionEnd end;
  end.connected = [] {};
  end.closed = [&subscription](std::string_view) { subscription.connection = 0; };
  end.received = [this, &subscription](const std::string& bytes) {
    subscription.reader.feed(bytes);
    for (resp::Reply push; subscription.reader.next(push) == resp::ReplyReader::Result::kReply;) {
      if (push.elements.size() != 3) continue;
      if (push.elements[0].text == "subscribe") subscription.first = messages_.size();
      if (push.elements[0].text == "message") receive(subscription, push.elements[2].text);
    }
  };
  subscription.connection = world_.network.dial(kFirstClient, node, std::move(end));
  world_.network.send(subscription.connection, Side::kDialler,
                      "*2\r\n$5\r\nHELLO\r\n$1\r\n3\r\n*2\r\n$9\r\nSUBSCRIBE\r\n$4\r\nnews\r\n");
}

void BroadcastClients::receive(Subscription& subscription, const std::string& text) {
  if (!subscription.got.insert(text).second)
    return world_.fail("node ", subscription.node, " repeats message ", text);
  const std::optional<size_t> number = base::parse_integer<size_t>(text);
  if (!number.has_value() || *number < subscription.first.value_or(SIZE_MAX)) return;
  size_t& newest = subscription.newest[messages_.at(*number).connection];
  if (*number > newest) {
    newest = *number;
  } else if (*number < newest && messages_[*number].answered) {
    world_.fail("node ", subscription.node, " delivers message ", text, " after ", newest);
  }
}

void BroadcastClients::judge(const Subscription& subscription, size_t overdue) {
  for (size_t number = subscription.first.value_or(SIZE_MAX); number < messages_.size(); ++number) {
    const Message& message = messages_[number];
    if (!message.answered || !message.sites.contains(site_of(subscription.node)) ||
        subscription.got.contains(std::to_string(number))) {
      continue;
    }
    const auto newest = subscription.newest.find(message.connection);
    const bool is_passed = newest != subscription.newest.end() && newest->second > number;
    if (is_passed || number < overdue) {
      return world_.fail("a subscriber at node ", subscription.node, " has missed message ", number,
                         ", and stayed connected");
    }
  }
}

void BroadcastClients::demand_delivery() {
  const size_t overdue = messages_.size();
  const size_t earlier_subscriptions = subscriptions_.size();
  for (const Site& site : federation_.sites()) {
    for (const auto& node : site.nodes()) subscribe(node->id());
  }
  federation_.run_for(100'000);
  for (Site& site : federation_.sites()) federation_.insist(site, {"PUBLISH", "news", site.name()});
  federation_.run_for(500'000);
  for (size_t i = 0; i < subscriptions_.size(); ++i) {
    const Subscription& subscription = subscriptions_[i];
    size_t sites_heard = 0;
    for (const Site& site : federation_.sites()) sites_heard += subscription.got.count(site.name());
    // An idle client does not notice that its node has lost power, so only these prove to be alive.
    const bool has_heard_all = sites_heard == federation_.sites().size();
    judge(subscription, has_heard_all ? overdue : 0);
    if (i >= earlier_subscriptions && !has_heard_all)
      world_.fail("healed, and still node ", subscription.node, " lacks the message of a shard");
  }
}

}  // namespace kvorum::simulation
