#include "server/regions/core/loss_check.h"

#include <utility>

#include "base/text.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/keys/task_context.h"
#include "storage/disk/cluster_version.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/keyspace/system_string.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {

namespace {

// Exists if a cluster with a region's name and secret has been in use without being a region.
constexpr std::string_view kInUseKey = "regions-in-use";
// Exists from the restore of an early backup until the cluster is a region.
constexpr std::string_view kRegionEarlyBackupKey = "regions-early-backup";

}  // namespace

LossCheck::LossCheck(Node& node, std::function<bool()> has_left)
    : node_(node),
      has_left_(std::move(has_left)),
      early_backup_(node.tasks(), kRegionEarlyBackupKey) {}

bool LossCheck::has_name_and_secret() const {
  const Options& options = node_.options().values();
  return !options.region_name.empty() && !options.region_secret.empty();
}

bool LossCheck::expects_creation() const {
  return has_name_and_secret() && node_.options().values().region_join.empty() &&
         !node_.region_status().active &&
         system_string(node_.keyspace(), storage::kRegionLeftKey).empty();
}

// A cluster of an older format may have had keys without noting that. A witness never has any.
bool LossCheck::has_been_in_use() const {
  if (!node_.loaded() || !node_.cluster_status().started) return false;
  const storage::Keyspace& keyspace = node_.keyspace();
  return seen_in_use_ || was_region_ || keyspace.keys_of_clients() > 0 ||
         keyspace.has_functions() || storage::find_index_definitions(keyspace) != nullptr ||
         node_.cluster_status().version < storage::kRegionInUseVersion ||
         node_.cluster_status().has_witness || node_.shard_status().has_map ||
         node_.migration_status().follows_source() || !system_string(keyspace, kInUseKey).empty();
}

bool LossCheck::awaits_creation() const {
  return node_.loaded() && expects_creation() && !has_been_in_use();
}

bool LossCheck::is_early_backup() const {
  if (!node_.loaded() || !has_name_and_secret() || node_.region_status().active ||
      !system_string(node_.keyspace(), storage::kRegionLeftKey).empty()) {
    return false;
  }
  // Such a cluster cannot get REGION CREATE.
  if (node_.cluster_status().has_witness || node_.shard_status().has_map ||
      node_.migration_status().follows_source()) {
    return false;
  }
  return early_backup_.was_restored();
}

void LossCheck::note_use() {
  seen_in_use_ = has_been_in_use();
  if (node_.loaded() && !has_name_and_secret()) early_backup_.ignore_own_start();
}

void LossCheck::note_table_change() {
  was_region_ = true;
  early_backup_.ignore_own_start();
  lost_name_.clear();
}

void LossCheck::tick() {
  note_use();
  if (node_.loaded()) early_backup_.tick(is_early_backup(), has_name_and_secret());
  // With kInUseKey the cluster goes on serving when its last key is deleted, also after a restart.
  if (!seen_in_use_ || !expects_creation() ||
      node_.cluster_status().version < storage::kRegionInUseVersion ||
      !node_.tasks().may_write({}) || !system_string(node_.keyspace(), kInUseKey).empty()) {
    return;
  }
  node_.keys().changes().set_system_key(kInUseKey, "1");
  node_.keys().changes().seal();
}

// After REGION LEAVE the other region may just not have heard of the removal. And a follower that
// is catching up may yet find the table in its log.
void LossCheck::note_counted_as_member(std::string_view by) {
  if (was_region_ || has_left_() || !node_.cluster_status().started) return;
  const RecordLog& log = node_.log();
  if (cluster_of(node_).replica().doubtful() || log.commit().lsn == storage::Lsn{0} ||
      log.applied().lsn < log.commit().lsn) {
    return;
  }
  lost_name_ = node_.options().values().region_name;
  lost_name_told_by_ = by;
}

bool LossCheck::has_lost_its_region() const {
  return !lost_name_.empty() && lost_name_ == node_.options().values().region_name && !has_left_();
}

std::string LossCheck::loss_in_words() const {
  return base::concat("has lost the data of region '", lost_name_, "', which '", lost_name_told_by_,
                      "' still lists: REGION REMOVE it there, and set region-join here");
}

}  // namespace kvorum::server
