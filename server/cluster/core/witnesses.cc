#include "server/cluster/core/witnesses.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/text.h"
#include "server/cluster/settings/cluster_memory.h"
#include "server/cluster/settings/edit_applier.h"
#include "server/engine/node.h"
#include "storage/keyspace/system_string.h"
#include "storage/keyspace/witness_keys.h"

namespace kvorum::server {

using storage::NodeId;

void Witnesses::update() {
  if (!cluster_.started()) return;
  std::set<NodeId> ids;
  // What a node says of itself is newer than the stored list.
  for (const auto& [id, bytes] : storage::stored_witnesses(node_.keyspace())) {
    if (id != cluster_.identity().node && !standings_.others().contains(id)) ids.insert(id);
  }
  for (const auto& [id, standing] : standings_.others()) {
    if (standing.witness) ids.insert(id);
  }
  if (node_.is_witness()) ids.insert(cluster_.identity().node);
  driver_.replica().set_witnesses(std::move(ids));
}

void Witnesses::tick() {
  update();
  store_list();
  announce_data_bytes();
  const bool majority = are_majority();
  const bool was_majority = std::exchange(warned_of_majority_, majority);
  if (majority && !was_majority) {
    node_.host().log(LogLevel::kError,
                     "ALARM: most voters are witnesses, so an answered write may be on no data "
                     "node: restart one of them without the option witness");
  }
  const std::string why = why_this_node_cannot_be_one();
  if (why.empty() || std::exchange(stopped_, true)) return;
  node_.host().log(LogLevel::kError, base::concat("this node cannot be a witness: ", why,
                                                  ". Start it without the option witness"));
  node_.host().stopped(1);
}

void Witnesses::store_list() {
  if (!cluster_.leads()) return;
  const std::string list = storage::encode(list_witnesses(cluster_, files_, node_.keyspace()));
  const bool has_changed = list != system_string(node_.keyspace(), storage::kWitnessesKey);
  if (!(has_changed && may_write_settings(node_)) && !must_follow_long_record()) return;
  node_.keys().change(
      {.kind = list.empty() ? storage::EffectKind::kDelete : storage::EffectKind::kSet,
       .database = storage::kSystemDatabase,
       .key = storage::kWitnessesKey,
       .value = list});
  node_.keys().changes().seal();
  list_stored_at_ = node_.log().last();
}

// A witness holds a record until a later one tells it the commit, on the link and in its log. It
// has no room for two long records, so the list is stored again between them.
bool Witnesses::must_follow_long_record() const {
  const Options& options = node_.options().values();
  const RecordLog& log = node_.log();
  return options.smallest_witness_bytes != 0 &&
         log.uncommitted_record_bytes() > options.smallest_witness_bytes / 4 &&
         log.last() != list_stored_at_ && !log.record_open() &&
         node_.tasks().may_write({.despite_uncommitted = true});
}

// With a margin, so that few changes have to be announced.
void Witnesses::announce_data_bytes() {
  if (!node_.role().holds_data || !cluster_.replica().has_witness()) return;
  const uint64_t bytes = node_.keyspace().snapshot_limit_bytes();
  const uint64_t announced = standings_.data_bytes();
  if (bytes > announced || bytes < announced / 4 * 3) standings_.set_data_bytes(bytes + bytes / 8);
}

std::optional<uint64_t> Witnesses::announced_data_bytes() const {
  const auto leader = standings_.others().find(cluster_.leader());
  if (leader == standings_.others().end() || leader->second.data_bytes == 0) return std::nullopt;
  return leader->second.data_bytes;
}

bool Witnesses::are_majority() const {
  if (!cluster_.started()) return false;
  // A data node that is getting its vote back is only a learner for a moment.
  const auto votes_for_good = [](const replication::Member& each) { return !each.stays_learner; };
  const auto& members = cluster_.membership().members;
  const auto witnesses = std::ranges::count_if(members, [&](const replication::Member& each) {
    return votes_for_good(each) && cluster_.is_witness(each.id);
  });
  return witnesses > std::ranges::count_if(members, votes_for_good) / 2;
}

std::string Witnesses::why_this_node_cannot_be_one() const {
  if (!node_.is_witness()) return {};
  const RecordLog& log = node_.log();
  if (cluster_.only_voter()) return "it is the only voter";
  // Check these settings only when up to date: a later record may have changed them.
  const bool is_current = cluster_.leader() != storage::kNobody &&
                          cluster_.replica().has_leaders_commit() && log.applied() == log.commit();
  if (is_current && cluster_.is_region()) return "its cluster is a region";
  if (is_current && cluster_.membership().divergence == replication::Divergence::kMerge)
    return "its cluster has divergence merge";
  return {};
}

}  // namespace kvorum::server
