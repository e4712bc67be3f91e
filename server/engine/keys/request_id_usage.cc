#include "server/engine/keys/request_id_usage.h"

#include <string_view>

#include "server/engine/options/options_key.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/keyspace/script_keys.h"
#include "storage/keyspace/table.h"
#include "storage/keyspace/users_key.h"
#include "storage/regions/region_state.h"
#include "storage/shards/shard_map.h"

namespace kvorum::server {

using storage::kSystemDatabase;

// Nothing else in the system database expires.
size_t request_id_count(const storage::Keyspace& keyspace) {
  return keyspace.expires(kSystemDatabase);
}

size_t request_id_bytes(const storage::Keyspace& keyspace) {
  if (request_id_count(keyspace) == 0) return 0;
  size_t bytes = keyspace.table(kSystemDatabase)->memory_bytes();
  // The other keys have a few bytes each, which are not worth a lookup.
  for (const std::string_view other : {storage::kScriptsKey,        storage::kFunctionsKey,
                                       storage::kUsersKey,          storage::kRegionTableKey,
                                       storage::kRegionProgressKey, storage::kRegionMarkKey,
                                       storage::kRegionTimeKey,     storage::kRegionVersionKey,
                                       storage::kRegionLeftKey,     storage::kConflictsKey,
                                       storage::kConflictCountKey,  storage::kShardMapKey,
                                       storage::kCopiedPasswordKey, storage::kIndexesKey,
                                       storage::kSynonymsKey,       storage::kDictionariesKey,
                                       storage::kPasswordKey,       storage::kUserHistoriesKey,
                                       storage::kEditsKey,          kOptionsKey}) {
    if (const auto* entry = keyspace.find(kSystemDatabase, other)) bytes -= entry->memory_bytes();
  }
  return bytes;
}

}  // namespace kvorum::server
