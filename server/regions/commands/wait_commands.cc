// REGION WAIT and CLIENT REGIONS: how many regions a client wants to be sure of.
#include <algorithm>
#include <memory>
#include <optional>

#include "replication/membership.h"
#include "server/cluster/commands/record_wait.h"
#include "server/engine/arguments.h"
#include "server/regions/commands/handlers.h"
#include "server/regions/commands/no_region.h"

namespace kvorum::server {

namespace {

// Counts the other regions that have committed all that this one had when it was first asked.
class RegionCount {
 public:
  explicit RegionCount(Node& node) : node_(node) {}

  int64_t now() {
    RegionLeader* const leader = regions_of(node_).leader();
    if (leader == nullptr || leader->ledger().newest_own() == storage::Hlc{0}) return 0;
    const Ledger& ledger = leader->ledger();
    if (!wanted_.has_value() || !ledger.vector().covers(*wanted_)) wanted_ = ledger.data_vector();
    return std::count_if(ledger.table().regions.begin(), ledger.table().regions.end(),
                         [&](const storage::Region& region) {
                           return !region.removed && region.id != ledger.self() &&
                                  ledger.progress().has_joined(region.id) &&
                                  leader->vector_of(region.id).covers(*wanted_);
                         });
  }

 private:
  Node& node_;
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
  const auto count = std::make_shared<RegionCount>(node);
  const auto reached = [&node, count, regions](storage::Lsn lsn) {
    const bool enough = count->now() >= regions && lsn <= node.log().commit().lsn;
    return enough || (node.log().leading() && regions_of(node).leader() == nullptr);
  };
  const auto answer = [count](Session& session, storage::Lsn lsn) {
    session.writer().integer(lsn == storage::Lsn::max() ? 0 : count->now());
  };
  wait_until_reached(context, timeout_ms, {reached, answer});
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
