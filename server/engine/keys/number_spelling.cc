#include "server/engine/keys/number_spelling.h"

#include "server/engine/keys/task_context.h"
#include "server/engine/options/options.h"
#include "storage/disk/old_formats.h"
#include "storage/keyspace/system_string.h"

namespace kvorum::server {

std::string_view automatic_script_numbers(const storage::Keyspace& keyspace, uint32_t version) {
  const std::string_view stored = storage::system_string(keyspace, kScriptNumbers);
  if (!stored.empty()) return stored;
  return version < storage::kShortestNumbersVersion ? kSeventeenDigits : kShortestNumbers;
}

std::string_view script_numbers(const TaskContext& task) {
  if (task.options.script_numbers != "auto") return task.options.script_numbers;
  return automatic_script_numbers(task.keyspace(), task.cluster.status.version);
}

}  // namespace kvorum::server
