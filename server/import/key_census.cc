#include "server/import/key_census.h"

#include <string>

#include "server/import/imported_indexes.h"
#include "storage/keyspace/entry.h"
#include "storage/keyspace/script_keys.h"
#include "storage/values/field_expiry.h"
#include "storage/values/row.h"

namespace kvorum::server {
namespace {

using storage::EffectKind;
using storage::Entry;

void settle_keys(ReplayNode& node, int database, storage::ExpiryMs now_ms, bool keep,
                 ImportReport& report) {
  while (const Entry* entry = node.keyspace().next_to_expire(database)) {
    if (entry->expiry_ms() > now_ms) break;
    const std::string key(entry->key());
    node.apply({.kind = keep ? EffectKind::kSetExpiry : EffectKind::kDelete,
                .database = database,
                .key = key});
    ++(keep ? report.kept_expired : report.databases[database].expired);
  }
}

std::string persist_due_fields(const storage::Elements& fields, storage::DueFields due) {
  std::string change;
  storage::begin_expire(0, change);
  for (auto field = fields.begin(); !field.at_end(); field.next()) {
    if (!due.covers(field.row().expiry_ms)) continue;
    storage::append_row({.name = field.row().name}, storage::RowTail::kNothing, change);
  }
  return change;
}

void settle_fields(ReplayNode& node, int database, storage::ExpiryMs now_ms, bool keep,
                   ImportReport& report) {
  storage::Keyspace& keyspace = node.keyspace();
  while (const Entry* hash = keyspace.next_with_expiring_field(database)) {
    if (!hash->has_due_fields(now_ms)) break;
    const storage::DueFields due{now_ms};
    (keep ? report.kept_expired_fields : report.expired_fields) += hash->count_due_fields(due);
    const std::string key(hash->key());
    const std::string change = keep ? persist_due_fields(hash->elements(keyspace.hash_seed()), due)
                                    : storage::encode_due_fields(due);
    const bool emptied = node.apply({.kind = EffectKind::kChange,
                                     .database = database,
                                     .type = storage::ValueType::kHash,
                                     .key = key,
                                     .value = change});
    if (emptied) ++report.databases[database].expired;
  }
}

}  // namespace

void take_census(ReplayNode& node, uint64_t now_ms, bool keep_expired, ImportReport& report) {
  const storage::Keyspace& keyspace = node.keyspace();
  for (const int database : keyspace.databases()) {
    settle_keys(node, database, static_cast<storage::ExpiryMs>(now_ms), keep_expired, report);
    settle_fields(node, database, static_cast<storage::ExpiryMs>(now_ms), keep_expired, report);
    if (keyspace.size(database) == 0) continue;
    report.databases[database].keys += keyspace.size(database);
    keyspace.for_each(database, [&report](const Entry& entry) {
      ++report.types.at(static_cast<size_t>(entry.type()));
    });
  }
  report.counted = true;
  report.indexes = count_indexes(keyspace);
  const Entry* libraries = keyspace.find(storage::kSystemDatabase, storage::kFunctionsKey);
  report.libraries = libraries == nullptr ? 0 : libraries->elements(keyspace.hash_seed()).size();
}

}  // namespace kvorum::server
