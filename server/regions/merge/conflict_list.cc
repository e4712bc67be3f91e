#include "server/regions/merge/conflict_list.h"

#include <utility>

#include "base/text.h"
#include "server/regions/state/stored_state.h"
#include "storage/keyspace/entry_access.h"
#include "storage/regions/value_diff.h"
#include "storage/values/collection.h"

namespace kvorum::server {

using storage::Entry;
using storage::Row;
using storage::ValueType;

namespace {

constexpr size_t kListedConflictBytes = size_t{16} << 20;
constexpr size_t kReportedValueBytes = size_t{1} << 20;
// One arriving record can overwrite millions of keys. Beyond the first of these its reports have no
// values, beyond the second there are none.
constexpr size_t kReportsWithValuesBytes = size_t{8} << 20, kReportsBytes = size_t{64} << 20;

// False if it does not fit.
bool append_reported_row(const Row& row, ValueType type, size_t most_bytes, std::string& rows) {
  Row part = row;
  part.value = row.value.substr(0, most_bytes - std::min(most_bytes, rows.size()));
  if (rows.size() + row.name.size() > most_bytes) return false;
  storage::append_row(part, storage::row_tail(type), rows);
  return part.value.size() == row.value.size();
}

// The expiry does not count.
bool writes_what_is_there(const storage::Effect& winner, const Entry* entry, uint64_t hash_seed) {
  if (winner.kind == storage::EffectKind::kDelete || entry == nullptr) {
    return winner.kind == storage::EffectKind::kDelete && entry == nullptr;
  }
  if (entry->type() != winner.type || entry->value_bytes() != winner.value.size()) return false;
  if (entry->type() == ValueType::kString) return entry->string() == winner.value;
  const storage::EntryPtr written = storage::EntryAccess::make_of_type(
      {winner.key, winner.type, /*raw=*/true, entry->expiry_ms(), {}}, winner.value, hash_seed);
  return storage::same_value(entry, written.get(), hash_seed);
}

}  // namespace

uint64_t conflict_count(const storage::Keyspace& keyspace) {
  return base::parse_integer<uint64_t>(system_string(keyspace, storage::kConflictCountKey))
      .value_or(0);
}

const Entry* listed_conflicts(const storage::Keyspace& keyspace) {
  const Entry* const list = keyspace.find(storage::kSystemDatabase, storage::kConflictsKey);
  return list != nullptr && list->type() == ValueType::kList ? list : nullptr;
}

const Entry* ConflictList::shown(int database, std::string_view key) const {
  const Entry* const entry = task_.keyspace().find(database, key);
  return entry == nullptr || entry->expires_by(task_.clock.now_ms()) ? nullptr : entry;
}

void ConflictList::report_overwritten(const storage::SharedChange& winner, const Row* element,
                                      storage::RegionStamp loser_stamp,
                                      storage::RegionStamp winner_stamp) {
  const storage::Effect& effect = winner.effect;
  const Entry* const entry = shown(effect.database, effect.key);
  storage::Conflict conflict{
      .database = effect.database, .key = effect.key, .loser = loser_stamp, .winner = winner_stamp};
  if (element == nullptr) {
    if (!writes_what_is_there(effect, entry, task_.keyspace().hash_seed()))
      report(conflict, entry, nullptr);
    return;
  }
  if (entry != nullptr && entry->type() != effect.type) return;  // the winner is refused
  conflict.element = element->name;
  const bool takes = effect.value.front() == static_cast<char>(storage::CollectionChange::kTake);
  const storage::ElementsByName elements =
      entry == nullptr ? storage::inline_elements(effect.type, 0, {})
                       : entry->elements_by_name(task_.keyspace().hash_seed());
  const storage::Elements::Place place = elements.find(element->name);
  if (place.at_end()) {
    if (!takes) report(conflict, nullptr, nullptr);
    return;
  }
  const Row row = place.row();
  if (takes || row.value != element->value || row.score != element->score) {
    report(conflict, entry, &row);
  }
}

void ConflictList::report_refused(int database, std::string_view key, storage::RegionStamp stamp) {
  report({.database = database, .key = key, .loser = stamp}, shown(database, key), nullptr);
}

void ConflictList::report(storage::Conflict conflict, const Entry* entry, const Row* row) {
  if (note_.travelling_bytes() > kReportsBytes) return;
  const size_t most = note_.travelling_bytes() > kReportsWithValuesBytes ? 0 : kReportedValueBytes;
  std::string rows;
  bool whole = true;
  if (entry != nullptr) conflict.type = entry->type();
  if (row != nullptr) {
    whole = append_reported_row(*row, entry->type(), most, rows);
  } else if (entry != nullptr && entry->type() != ValueType::kString) {
    const storage::Elements elements = entry->elements(task_.keyspace().hash_seed());
    for (auto place = elements.begin(); whole && !place.at_end(); place.next()) {
      whole = append_reported_row(place.row(), entry->type(), most, rows);
    }
  }
  conflict.value = rows;
  if (conflict.type == ValueType::kString) {
    conflict.value = entry->string().substr(0, most);
    whole = entry->string().size() <= most;
  }
  conflict.truncated = !whole || conflict.key.size() > kReportedNameBytes ||
                       conflict.element.value_or("").size() > kReportedNameBytes;
  conflict.key = conflict.key.substr(0, kReportedNameBytes);
  if (conflict.element) conflict.element = conflict.element->substr(0, kReportedNameBytes);
  const std::string text = encode(conflict);
  note_.add(storage::ItemKind::kConflict, text);
  add(text);
}

void ConflictList::add(std::string_view report) {
  storage::append_row({.name = report}, storage::RowTail::kNothing, rows_);
  ++added_;
}

void ConflictList::save() {
  if (added_ == 0) return;
  const storage::Keyspace& keyspace = task_.keyspace();
  const auto apply = [this](storage::EffectKind kind, ValueType type, std::string_view key,
                            std::string_view value) {
    task_.changes.apply_and_notify({.kind = kind,
                                    .database = storage::kSystemDatabase,
                                    .type = type,
                                    .key = key,
                                    .value = value});
  };
  apply(storage::EffectKind::kSet, ValueType::kString, storage::kConflictCountKey,
        std::to_string(conflict_count(keyspace) + std::exchange(added_, 0)));
  std::string change;
  storage::begin_exchange(UINT64_MAX, 0, change);
  base::append_long(change, std::exchange(rows_, {}));
  apply(storage::EffectKind::kChange, ValueType::kList, storage::kConflictsKey, change);

  const Entry& list = *listed_conflicts(keyspace);
  const storage::Elements reports = list.elements(keyspace.hash_seed());
  uint64_t dropped = 0, bytes = list.value_bytes();
  for (auto place = reports.begin(); bytes > kListedConflictBytes; place.next(), ++dropped) {
    bytes -= place.bytes().size();
  }
  if (dropped == 0) return;
  change.clear();
  storage::begin_exchange(0, dropped, change);
  apply(storage::EffectKind::kChange, ValueType::kList, storage::kConflictsKey, change);
}

}  // namespace kvorum::server
