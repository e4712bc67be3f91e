// Runs the commands of append-only files in a ReplayNode. An incomplete transaction is rolled back.
// One thread; blocks on the disk.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "server/engine/search/index_action.h"
#include "server/import/import_report.h"
#include "server/import/replay_node.h"
#include "storage/rdb/aof_reader.h"
#include "storage/rdb/rdb_input.h"

namespace kvorum::server {

struct ReplayRules {
  bool skip_unsupported = false;  // count and skip commands that are unknown or fail
  // Why the file must not end inside a command or a transaction; empty: it may.
  std::string_view must_be_whole = {};
};

// Replays one file, from the current position of `input`.
class CommandReplay {
 public:
  // The arguments passed by reference must outlive this object.
  CommandReplay(ReplayNode& node, storage::RdbInput& input, const std::string& path,
                ReplayRules rules, ImportReport& report);

  // Errors name the file and the offset. kDataLoss: the file is damaged; kFailedPrecondition: the
  // named command is unsupported or has failed. Calls `step` after each command or transaction.
  [[nodiscard]] absl::Status run(absl::FunctionRef<void()> step);

 private:
  absl::Status take_command();
  absl::Status cannot_take(std::string_view why, bool may_skip = true);
  absl::Status cannot_take_index(IndexAction action, std::string_view name, std::string_view why);
  absl::Status end(bool inside_command);

  ReplayNode& node_;
  storage::AofReader reader_;
  const std::string& path_;
  const ReplayRules rules_;
  ImportReport& report_;
  std::optional<uint64_t> transaction_offset_;  // of the MULTI that is open
  uint64_t unkept_commands_ = 0;
  uint64_t scripts_ = 0;
  bool in_missing_database_ = false;  // SELECT has chosen one that kvorum lacks
};

}  // namespace kvorum::server
