#include "tools/recover/key_payload.h"

#include "storage/rdb/dump_payload.h"
#include "storage/values/collection.h"

namespace kvorum::tools {
namespace {

void dump_hash_with_due_fields(const storage::Elements& fields, const ExpiryRule& rule,
                               KeyPayload& payload) {
  constexpr auto kHash = storage::ValueType::kHash;
  std::string rows;
  for (auto place = fields.begin(); !place.at_end(); place.next()) {
    storage::Row row = place.row();
    if (storage::DueFields{rule.moment_ms}.covers(row.expiry_ms)) continue;
    if (storage::DueFields{rule.now_ms}.covers(row.expiry_ms)) {
      ++payload.expired_fields;
      if (!rule.keep_expired) continue;
      row.expiry_ms = 0;
    }
    storage::append_row(row, fields.tail(), rows);
  }
  payload.bytes = storage::dump_collection(kHash, inline_elements(kHash, fields.seed(), rows));
}

}  // namespace

bool has_expired(const storage::Entry& entry, storage::ExpiryMs time_ms) {
  return entry.expires_by(time_ms) ||
         (entry.has_due_fields(time_ms) && entry.all_fields_due({time_ms}));
}

KeyPayload key_payload(const storage::Entry& entry, uint64_t hash_seed, const ExpiryRule& rule) {
  KeyPayload payload;
  if (!entry.expires_by(rule.now_ms)) payload.expiry_ms = entry.expiry_ms();
  if (entry.has_due_fields(rule.now_ms)) {
    dump_hash_with_due_fields(entry.elements(hash_seed), rule, payload);
  } else {
    payload.bytes = storage::dump_entry(entry, hash_seed);
  }
  return payload;
}

}  // namespace kvorum::tools
