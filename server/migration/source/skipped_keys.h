// The source's keys that source-skip-unsupported leaves out, as kvorum lacks their types: which
// commands write them, and the list in the leader's log. Belongs to the loop.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "resp/parser.h"
#include "server/engine/keys/task_context.h"
#include "storage/rdb/rdb_value.h"

namespace kvorum::server {

struct SkippedKey {
  int database = 0;
  std::string name, reason;
};

// False for a document or filter that cannot be read: without it, the source's later commands would
// make a wrong one.
[[nodiscard]] inline bool is_of_lacking_type(const storage::RdbValue& value) {
  return !value.unsupported.empty() && value.type == storage::ValueType::kString;
}

// The key that has a value of such a type at the source after this command; nullopt: the command
// has to run here.
[[nodiscard]] std::optional<SkippedKey> key_skipped_by(const TaskContext& task, int database,
                                                       resp::Arguments arguments);

class SkippedKeys {
 public:
  // A source may have millions of time series.
  static constexpr size_t kMostListed = 10'000;

  explicit SkippedKeys(TaskContext& task) : task_(task) {}

  // Logs the key, unless it is listed already.
  void add(const SkippedKey& key);
  void clear() { listed_.clear(); }
  [[nodiscard]] size_t size() const { return listed_.size(); }

 private:
  TaskContext& task_;
  std::set<std::pair<int, std::string>> listed_;  // databases and names, as they were logged
};

}  // namespace kvorum::server
