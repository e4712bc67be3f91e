#include "server/cluster/commands/sentinel_fields.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/cluster/commands/follower_view.h"
#include "server/cluster/commands/sentinel_watch.h"
#include "server/cluster/commands/shown_members.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/node.h"

namespace kvorum::server {

using storage::NodeId;

namespace {

// All values are strings, in RESP3 too.
class SentinelFields {
 public:
  template <class Value>
  void add(std::string_view name, const Value& value) {
    fields_.emplace_back(name, base::concat(value));
  }
  void write(Session& session) const {
    resp::ReplyWriter reply = session.writer();
    reply.map(fields_.size());
    for (const auto& [name, value] : fields_) {
      reply.bulk(name);
      reply.bulk(value);
    }
  }

 private:
  std::vector<std::pair<std::string_view, std::string>> fields_;
};

// What all three kinds begin with. There are no pings: a member that is up counts as just heard.
// `id` is 0 for the source.
SentinelFields instance_fields(Node& node, NodeId id, std::string_view kind, std::string_view name,
                               const HostAndPort& address) {
  const bool up = id == NodeId{0} || member_is_up(node, id);
  const int64_t down_ms = up ? 0 : sentinel_watch_of(node).down_for_us(id) / 1000;
  SentinelFields fields;
  fields.add("name", name);
  fields.add("ip", address.host);
  fields.add("port", address.port);
  fields.add("runid", member_name(node, id));
  fields.add("flags", up ? std::string(kind) : base::concat("s_down,", kind, ",disconnected"));
  fields.add("link-pending-commands", 0);
  fields.add("link-refcount", 1);
  fields.add("last-ping-sent", down_ms);
  fields.add("last-ok-ping-reply", down_ms);
  fields.add("last-ping-reply", down_ms);
  if (!up) fields.add("s-down-time", down_ms);
  fields.add("down-after-milliseconds", cluster_of(node).election_timeout_us() / 1000);
  if (kind != "sentinel") {
    fields.add("info-refresh", down_ms);
    fields.add("role-reported", kind);
    fields.add("role-reported-time", 0);
  }
  return fields;
}

// 0: a follower does not know that of the others.
storage::Lsn offset_of_replica(Node& node, NodeId id) {
  const Cluster& cluster = cluster_of(node);
  if (id == cluster.identity().node) return node.log().applied().lsn;
  const auto& followers = cluster.replica().progress();
  const auto row = followers.find(id);
  return cluster.leads() && row != followers.end() ? row->second.match.lsn : storage::Lsn{0};
}

}  // namespace

bool names_sentinel_master(Node& node) {
  if (node.migration_status().follows_source()) {
    return !sentinel_watch_of(node).source_for_clients().empty();
  }
  return leader_for_clients(cluster_of(node)) != NodeId{0};
}

HostAndPort sentinel_master_address(Node& node, const Session& session) {
  SentinelWatch& watch = sentinel_watch_of(node);
  watch.note_asked_at(address_for_client(node, session, {}));
  if (node.migration_status().follows_source()) return address_of(watch.source_for_clients());
  return address_for_client(node, session, cluster_of(node).leader_address());
}

void write_sentinel_master(Node& node, Session& session) {
  const Cluster& cluster = cluster_of(node);
  const NodeId master = node.migration_status().follows_source() ? NodeId{0} : cluster.leader();
  const replication::Membership& membership = cluster.membership();
  const auto members_but = [&](NodeId id) {
    return membership.members.size() - (membership.find(id) != nullptr ? 1 : 0);
  };
  SentinelFields fields =
      instance_fields(node, master, "master", sentinel_name(node.options().values()),
                      sentinel_master_address(node, session));
  fields.add("config-epoch", cluster.term().value());
  const size_t replicas = members_but(master) - cluster.replica().witnesses().size();
  fields.add("num-slaves", replicas);
  fields.add("num-other-sentinels", members_but(cluster.identity().node));
  fields.add("quorum", cluster.voters() / 2 + 1);
  fields.add("failover-timeout", membership.election_timeout_ms);
  fields.add("parallel-syncs", std::max<size_t>(1, replicas));
  fields.write(session);
}

void write_sentinel_replica(Node& node, Session& session, const replication::Member& member) {
  const bool up = member_is_up(node, member.id);
  const HostAndPort master = sentinel_master_address(node, session);
  SentinelFields fields =
      instance_fields(node, member.id, "slave", member.address, address_of(member.address));
  fields.add("master-link-down-time",
             up ? 0 : sentinel_watch_of(node).down_for_us(member.id) / 1000);
  fields.add("master-link-status", up ? "ok" : "err");
  fields.add("master-host", master.host);
  fields.add("master-port", master.port);
  fields.add("slave-priority", member.voter ? cluster_of(node).replica().priority(member.id) : 0);
  fields.add("slave-repl-offset", offset_of_replica(node, member.id).value());
  fields.add("replica-announced", 1);
  fields.write(session);
}

void write_sentinel_peer(Node& node, Session& session, const replication::Member& member) {
  SentinelFields fields = instance_fields(node, member.id, "sentinel", member_name(node, member.id),
                                          address_of(member.address));
  fields.add("last-hello-message", sentinel_watch_of(node).down_for_us(member.id) / 1000);
  fields.add("voted-leader", "?");
  fields.add("voted-leader-epoch", 0);
  fields.write(session);
}

}  // namespace kvorum::server
