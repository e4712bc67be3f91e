// Makes the shards' narrow context from the whole node.
#include "server/cluster/core/cluster_of.h"
#include "server/engine/replies/pubsub.h"
#include "server/shards/commands/handlers.h"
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

}  // namespace

std::unique_ptr<ShardInterface> make_shards(Node& node) {
  Cluster& cluster = cluster_of(node);
  const auto deliver = [&](std::string_view channel, std::string_view message,
                           const MessageId& id) {
    if (!cluster.message_receiver().is_new(cluster.identity().node, id)) return;
    if (!cluster.links().empty())
      cluster.message_sender().add({channel, message, node.log().last(), 0, id}, storage::Lsn{0});
    node.pubsub().deliver(channel, message);
  };
  return std::make_unique<Shards>(ShardContext{
      .task = node.tasks(),
      .cluster = cluster,
      .commands = node.commands(),
      .status = node.shard_status(),
      .make_durable = [&](storage::Lsn lsn) { return sync_on_majority(cluster, node.log(), lsn); },
      .redirect_blocked = [&] { node.dispatch().blocked().refuse_if_keys_moved(); },
      .deliver = deliver});
}

Shards& shards_of(Node& node) { return static_cast<Shards&>(node.shards()); }

}  // namespace kvorum::server
