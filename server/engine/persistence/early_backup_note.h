// A backup may be older than REGION CREATE or SHARD CREATE. Only the first start of the restored
// node knows of the restore, so the leader notes it in a system key, for the other members and
// later starts. Belongs to the loop.
#pragma once

#include <string_view>

namespace kvorum::server {

struct TaskContext;

class EarlyBackupNote {
 public:
  // REQUIRES: `key` is a constant.
  EarlyBackupNote(TaskContext& task, std::string_view key) : task_(task), key_(key) {}

  // True if this start or the log tells of a restore. REQUIRES: the data is loaded.
  [[nodiscard]] bool was_restored() const;
  // From now on only the log counts: the cluster has been a region or shard, or an ordinary one.
  void ignore_own_start() { ignores_own_start_ = true; }

  // Logs the note if `is_early_backup`. Deletes it unless the node `has_options` of a region or
  // shard: an ordinary cluster must keep serving if it gets them later. Call it at each tick.
  // REQUIRES: the data is loaded.
  void tick(bool is_early_backup, bool has_options);
  // Deletes it, in the open record. REQUIRES: this node leads.
  void remove();

 private:
  [[nodiscard]] bool is_logged() const;

  TaskContext& task_;
  const std::string_view key_;
  bool ignores_own_start_ = false;
};

}  // namespace kvorum::server
