// Brings search indexes and aliases into an import. An index comes whole or is left out, whether a
// dump or commands define it. One thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/engine/search/index_action.h"
#include "server/import/import_report.h"
#include "server/import/replay_node.h"
#include "storage/rdb/rdb_indexes.h"

namespace kvorum::server {

// Creates those of a dump. What cannot come goes to ImportReport::failed_indexes.
void import_indexes(const storage::RdbIndexes& indexes, ReplayNode& node, ImportReport& report);

// What a command is about: `the index "users"`.
[[nodiscard]] std::string index_subject(IndexAction action, std::string_view name);
// For a command that is skipped: notes its subject, and removes what would differ from Redis's.
void leave_out_index(IndexAction action, std::string_view name, std::string_view why,
                     ReplayNode& node, ImportReport& report);

// Call it before a creation that Redis has logged. Its FLUSHDB of any database drops all indexes,
// so an index that has this name here is dropped. False: an alias has the name, which Redis allows.
[[nodiscard]] bool drop_flushed_index(std::string_view name, ReplayNode& node);

// Without aliases.
[[nodiscard]] uint64_t count_indexes(const storage::Keyspace& keyspace);

}  // namespace kvorum::server
