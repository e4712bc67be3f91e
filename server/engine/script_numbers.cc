#include "server/engine/script_numbers.h"

#include "server/engine/dispatch/replayed_command.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/node.h"
#include "storage/disk/old_formats.h"
#include "storage/keyspace/system_string.h"
#include "storage/rdb/rdb_reader.h"

namespace kvorum::server {

bool keep_script_numbers(Node& node, uint32_t wanted_version) {
  constexpr uint32_t kFirst = storage::kShortestNumbersVersion;
  const uint32_t version = node.cluster_status().version;
  if (version >= kFirst || wanted_version < kFirst ||
      !storage::system_string(node.keyspace(), kScriptNumbers).empty()) {
    return true;
  }
  // Scripts came with the system database, so older data has no spelling to keep.
  if (version < storage::kSystemDatabaseVersion) return true;
  constexpr WriteNeed kNeed = {
      .despite_pause = true, .despite_uncommitted = true, .before_serving = true};
  if (!node.tasks().may_write(kNeed)) return false;
  node.keys().changes().set_system_key(kScriptNumbers, kSeventeenDigits);
  node.log().seal();
  return true;
}

std::string_view script_numbers_of(const storage::RdbFacts& dump) {
  if (dump.script_numbers == kSeventeenDigits) return kSeventeenDigits;
  if (dump.script_numbers == kShortestNumbers) return kShortestNumbers;
  return is_server_before(dump.server, 70'200) ? kSeventeenDigits : kShortestNumbers;
}

}  // namespace kvorum::server
