// Loads the source's full copy (an RDB file) into the log as ordinary records, which are replicated
// as usual. Belongs to the loop; the background thread reads the file.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "server/engine/host/background_parts.h"
#include "server/engine/keys/task_context.h"
#include "server/migration/source/source_session.h"
#include "storage/rdb/rdb_indexes.h"

namespace kvorum::server {

class CopyLoader {
 public:
  CopyLoader(TaskContext& task, const std::string& path);

  // Adds the next part to the open record, or opens one. False: none is ready now.
  bool load_some();
  // All keys are logged. finish() adds the functions.
  [[nodiscard]] bool has_all_keys() const { return parts_.finished(); }
  // Outside its keys, as search indexes are. REQUIRES: has_all_keys().
  [[nodiscard]] bool has_module_data() const;
  // What the copy says of its search indexes, and of its server. REQUIRES: has_all_keys().
  [[nodiscard]] const storage::RdbIndexes& indexes() const;
  [[nodiscard]] const std::string& server() const;
  // The first keys that source-skip-unsupported has left out. REQUIRES: has_all_keys().
  [[nodiscard]] const std::vector<SkippedKey>& skipped_keys() const;
  // Logs the next script that the source's commands may name by its SHA-1. False: none is left.
  // REQUIRES: has_all_keys(); no record is open.
  bool load_script(SourceSession& session);
  // Loads the function libraries. Returns the first error, or empty.
  [[nodiscard]] std::string finish(SourceSession& session);
  // kFailedPrecondition, kDataLoss: the copy is unsupported or corrupt. Others are disk errors.
  [[nodiscard]] const absl::Status& status() const { return parts_.status(); }
  // The database that is selected when the commands after the copy begin. REQUIRES: has_all_keys().
  [[nodiscard]] int database() const;

  // What the file has besides its keys.
  struct Rest;

 private:
  TaskContext& task_;
  const std::shared_ptr<Rest> rest_;  // the background thread's until has_all_keys()
  BackgroundParts parts_;
};

}  // namespace kvorum::server
