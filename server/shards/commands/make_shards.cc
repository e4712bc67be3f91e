// Makes the shards' narrow context from the whole node.
#include "server/cluster/core/cluster_of.h"
#include "server/engine/access/access.h"
#include "server/engine/persistence/persistence.h"
#include "server/engine/persistence/shut_down.h"
#include "server/engine/replies/pubsub.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/session/transactions.h"
#include "server/shards/commands/handlers.h"
#include "server/shards/commands/node_settings.h"
#include "server/shards/core/shards.h"
#include "storage/log/wal.h"

namespace kvorum::server {

namespace {

// With fsync everysec or never, a record is committed before it is synced.
bool sync_on_majority(Cluster& cluster, RecordLog& log, storage::Lsn lsn) {
  const bool here = log.wal().surely_synced() >= lsn;
  size_t synced = here && cluster.replica().is_voter() ? 1 : 0;
  for (const auto& [id, progress] : cluster.replica().progress()) {
    if (progress.synced >= lsn && cluster.membership().is_voter(id)) ++synced;
  }
  if (synced > cluster.voters() / 2) return log.commit().lsn >= lsn;
  if (!here) log.wal().request_sync();
  cluster.driver().ask_followers_to_sync(lsn);
  return false;
}

// As in Redis, the client gets what it would for SUNSUBSCRIBE.
void end_shard_subscriptions(Node& node, Session& session, const storage::SlotSet& slots) {
  constexpr Subscription kKind = Subscription::kShardChannel;
  std::vector<std::string> ending;
  for (const std::string& name : session.subscriptions.of(kKind)) {
    if (slots[storage::hash_slot(name)]) ending.push_back(name);
  }
  base::LongLoop loop;
  for (const std::string& name : ending) {
    node.pubsub().unsubscribe(session, kKind, name);
    std::string bytes;
    resp::ReplyWriter writer(bytes, session.protocol);
    writer.push(3);
    writer.bulk("sunsubscribe");
    writer.bulk(name);
    writer.integer(std::ssize(session.subscriptions.of(kKind)));
    node.gates().push(session, bytes, {});
    loop.step_over(name.size());
  }
}

// The keys may now change elsewhere, which no watcher or cache here would learn.
void tell_clients_of_loss(Node& node) {
  node.transactions().lose_all();
  node.tracking().invalidate_all();
  if (node.log().leading()) node.dispatch().blocked().refuse_if_keys_moved();
}

// The other nodes also get a message that this one has had: the last leader may not have reached
// them all.
uint64_t deliver_from_shard(Node& node, std::string_view channel, std::string_view message,
                            const MessageId& id, int64_t delay_us) {
  Cluster& cluster = cluster_of(node);
  const uint64_t awaited =
      cluster.links().empty()
          ? 0
          : cluster.message_sender().add({channel, message, node.log().last(), 0, id},
                                         storage::Lsn{0}, delay_us);
  MessageReceiver& receiver = cluster.message_receiver();
  if (receiver.is_new(id))
    node.pubsub().deliver(channel, message, receiver.subscribed_by(delay_us));
  return awaited;
}

}  // namespace

std::unique_ptr<ShardInterface> make_shards(Node& node) {
  Cluster& cluster = cluster_of(node);
  return std::make_unique<Shards>(ShardContext{
      .node = node,
      .task = node.tasks(),
      .cluster = cluster,
      .commands = node.commands(),
      .option_table = node.options(),
      .status = node.shard_status(),
      .users = node.access().users(),
      .eviction = node.eviction(),
      .settings = settings_of_node(node),
      .make_durable = [&](storage::Lsn lsn) { return sync_on_majority(cluster, node.log(), lsn); },
      .make_original_search =
          [&] { return OriginalSearch(cluster.start_probe(), cluster.whereabouts()); },
      .on_slots_lost = [&] { tell_clients_of_loss(node); },
      .end_subscriptions =
          [&](const storage::SlotSet& slots) {
            for (const auto& [id, session] : node.sessions())
              end_shard_subscriptions(node, *session, slots);
          },
      .sends_clients_away = [&] { return cluster.leader_watch().stand_in() != nullptr; },
      .start_backup =
          [&](const std::string& directory, Backup::Done done) {
            return node.persistence().start_backup(directory, std::move(done));
          },
      .wake_commands = [&] { node.waits().wake_all(); },
      .is_stopping = [&] { return node.shut_down().in_progress(); },
      .deliver =
          [&](std::string_view channel, std::string_view message, const MessageId& id,
              int64_t delay_us) {
            return deliver_from_shard(node, channel, message, id, delay_us);
          },
      .announce_gap = [&](int64_t age_us) -> uint64_t {
        node.cluster_interface().messages().messages_missed(age_us);
        return cluster.links().empty() ? 0 : cluster.message_sender().add_marker();
      },
      .confirmed_messages = [&] { return cluster.message_sender().confirmed(); }});
}

Shards& shards_of(Node& node) { return static_cast<Shards&>(node.shards()); }

}  // namespace kvorum::server
