// REGION WAIT and CLIENT REGIONS: how many regions a client wants to be sure of.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "server/cluster/core/cluster_of.h"
#include "server/cluster/forwarding/forwarded_client.h"
#include "server/engine/arguments.h"
#include "server/regions/commands/handlers.h"
#include "server/regions/commands/no_region.h"

namespace kvorum::server {

using storage::Position;

namespace {

class RegionWait {
 public:
  RegionWait(Node& node, Position record) : node_(node), record_(record) {}

  // What the client has seen went with an earlier leader. No region will ever have it.
  [[nodiscard]] bool lost() const {
    const replication::Replica& replica = cluster_of(node_).replica();
    return record_.lsn > replica.log().base().lsn && replica.committed(record_) == false;
  }
  [[nodiscard]] bool kept() const { return !lost() && record_.lsn <= node_.log().commit().lsn; }

  // The other regions that have committed all that this one had when it was first asked.
  int64_t count() {
    RegionLeader* const leader = regions_of(node_).leader();
    if (leader == nullptr || lost() || leader->ledger().newest_own() == storage::Hlc{0}) return 0;
    const Ledger& ledger = leader->ledger();
    if (!wanted_.has_value() || !ledger.vector().covers(*wanted_)) wanted_ = ledger.data_vector();
    return std::count_if(ledger.table.regions.begin(), ledger.table.regions.end(),
                         [&](const storage::Region& region) {
                           return !region.removed && region.id != ledger.self() &&
                                  ledger.progress.has_joined(region.id) &&
                                  leader->vector_of(region.id).covers(*wanted_);
                         });
  }

 private:
  Node& node_;
  const Position record_;
  std::optional<storage::VersionVector> wanted_;
};

}  // namespace

// REGION WAIT numregions timeout
void region_wait_command(CommandContext& context) {
  Node& node = context.node;
  int64_t regions = 0, timeout_ms = 0;
  if (!read_integer(context, context.arguments[2], regions) ||
      !read_timeout_ms(context, context.arguments[3], timeout_ms) ||
      serving_leader(context) == nullptr) {
    return;
  }
  const auto wait = std::make_shared<RegionWait>(
      node, std::max(context.session.last_write, context.session.reads.seen));
  if (const int64_t count = wait->count(); count >= regions && wait->kept()) {
    return context.reply.integer(count);
  }
  auto blocked = std::make_unique<Blocked>();
  if (timeout_ms != 0 && timeout_ms < INT64_MAX / 2000) {
    blocked->deadline_us = node.clock().monotonic_us() + 1000 * timeout_ms;
  }
  blocked->on_timeout = [wait](Session& session) { session.writer().integer(wait->count()); };
  const std::vector<std::string> command(context.arguments.begin(), context.arguments.end());
  blocked->try_finish = [&node, wait, regions, command](Session& session) {
    if (wait->kept() && !node.log().leading()) {
      session.waits_for->elsewhere = command;
    } else if (wait->lost() || (wait->kept() && wait->count() >= regions) ||
               (node.log().leading() && regions_of(node).leader() == nullptr)) {
      session.writer().integer(wait->count());
    } else if (cluster_of(node).outage()) {
      session.writer().error(why_not_sent(cluster_of(node)));
    } else {
      return false;
    }
    return true;
  };
  node.waits().block(context.session, std::move(blocked));
}

// CLIENT REGIONS [read-quorum write-quorum]
void client_regions_command(CommandContext& context) {
  using replication::WriteQuorum;
  RegionSession& own = context.session.regions;
  const Options& options = context.node.options().values();
  if (context.arguments.size() == 2) {
    context.reply.array(2);
    context.reply.bulk(own.read_quorum ? WriteQuorum(*own.read_quorum).text()
                                       : options.region_read_quorum);
    context.reply.bulk(own.write_quorum ? WriteQuorum(*own.write_quorum).text()
                                        : options.region_write_quorum);
    return;
  }
  if (context.arguments.size() != 4) return reply_subcommand_syntax(context);
  const auto read = WriteQuorum::parse(base::lower(context.arguments[2]));
  const auto write = WriteQuorum::parse(base::lower(context.arguments[3]));
  if (!read.has_value() || !write.has_value()) {
    return context.reply.error("ERR a quorum is majority, all or a number of regions");
  }
  const bool only_this = read->setting() == 1 && write->setting() == 1;
  if (!only_this && refuse_without_regions(context)) return;
  if (!only_this && context.node.cluster_status().members > 1) {
    return context.reply.error(kQuorumsNeedSingleNodes);
  }
  own.read_quorum = read->setting();
  own.write_quorum = write->setting();
  own.answered_inputs = 0;
  context.reply.ok();
}

}  // namespace kvorum::server
