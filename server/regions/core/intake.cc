#include "server/regions/core/intake.h"

#include <utility>

#include "base/buffers.h"
#include "base/text.h"
#include "server/engine/access/access.h"
#include "server/engine/keys/key_prefetch.h"
#include "server/regions/writes/travelling_keys.h"
#include "storage/regions/conflict.h"
#include "storage/regions/resolve.h"
#include "storage/regions/table_change.h"

namespace kvorum::server {

using storage::EffectKind;
using storage::Item;
using storage::ItemKind;
using storage::RegionRecord;

namespace {

// A joiner's copy has all that such a record has done, but for shared keys.
bool is_in_copy(const Ledger& ledger, const RegionRecord& record, const Item& item) {
  return item.kind == ItemKind::kChange ? record.stamp <= ledger.mark().settled
                                        : record.stamp <= ledger.table().copied[record.origin];
}

bool may_come_from_home(const storage::Effect& effect, uint32_t shared) {
  if (effect.database == storage::kSystemDatabase) {
    return changes_users_or_functions(effect) || stores_request_id(effect) ||
           sets_common_version(effect);
  }
  constexpr uint64_t kLongestString = uint64_t{4} << 30;
  const uint32_t tables = tables_changed_by(effect);
  return tables != 0 && (tables & ~(storage::kLowDatabaseBits & ~shared)) == 0 &&
         effect.length <= kLongestString &&
         (effect.database < storage::kLowDatabases || effect.kind == EffectKind::kFlush);
}

}  // namespace

Link* Intake::next_link() {
  Link* oldest = nullptr;
  storage::Hlc stamp = storage::Hlc::max();
  for (Link* link : links_.all()) {
    const RegionRecord* const record = link->queue().next(ledger_.progress().logged);
    if (record != nullptr && record->stamp < stamp && merger_.takes(*record)) {
      oldest = link;
      stamp = record->stamp;
    } else if (link->queue().malformed()) {
      links_.refuse(*link, base::concat("region '", ledger_.table().name_of(link->region()),
                                        "' has sent a malformed record"));
      return nullptr;
    }
  }
  return oldest;
}

// Only the first items of a record count, and those of one database: most records have one item,
// and neighbours are mostly of one database.
void Intake::prefetch(RecordQueue& queue) {
  KeyBatch batch;
  size_t looks_left = batch.room().size();
  queue.look_ahead([&](const RegionRecord& record) {
    Item item;
    std::string_view items = record.items;
    do {
      if (!storage::take_item(items, item)) continue;
      const storage::Effect& effect = item.change.effect;
      const bool has_key = item.kind == ItemKind::kChange || item.kind == ItemKind::kEffect;
      if (has_key && effect.database < storage::kLowDatabases)
        batch.add(effect.database, effect.key);
    } while (--looks_left > 0 && !items.empty());
    return looks_left > 0;
  });
  if (batch.keys().size() < 2) return;
  const int database = batch.database();
  if (ledger_.table().is_shared(database)) merger_.prefetch_arrivals(database, batch.keys());
  batch.prefetch(task_.keyspace());
}

bool Intake::fits(const Item& item, const RegionRecord& record) const {
  if (item.kind == ItemKind::kChange) {
    return storage::is_valid(item.change) && ledger_.table().is_shared(item.change.effect.database);
  }
  if (item.kind == ItemKind::kEffect) {
    return may_come_from_home(item.change.effect, task_.regions().shared);
  }
  if (item.kind == ItemKind::kConflict) return storage::decode_conflict(item.text).has_value();
  // A change of the table is alone in its record.
  storage::RegionTable table = ledger_.table();
  return item.bytes.size() == record.items.size() &&
         storage::change_table(table, item.kind, item.text, {record.stamp, record.origin});
}

std::string Intake::objection_to(const RegionRecord& record) const {
  const storage::Region* const origin = ledger_.table().find(record.origin);
  const storage::VersionVector& logged = ledger_.progress().logged;
  if (origin == nullptr || origin->id == ledger_.self() ||
      (origin->gone && record.stamp > ledger_.table().copied[origin->id])) {
    return "its origin is unknown, removed, or this region itself";
  }
  if (record.previous != logged[record.origin]) {
    return base::concat("it does not follow the newest one of '", origin->name,
                        "', so that region was rolled back");
  }
  for (const auto& [region, stamp] : record.seen) {
    if (stamp > (region == ledger_.self() ? ledger_.newest_own() : logged[region])) {
      return base::concat("a record of '", ledger_.table().name_of(region),
                          "' is missing before it");
    }
  }
  Item item;
  base::LongLoop loop;
  for (std::string_view items = record.items; !items.empty(); loop.step()) {
    if (!storage::take_item(items, item) ||
        (!is_in_copy(ledger_, record, item) && !fits(item, record))) {
      return "it is malformed, or contradicts the table of regions";
    }
  }
  return {};
}

bool Intake::apply(const RegionRecord& record) {
  ledger_.note_arrived(record);
  Item item;
  base::LongLoop loop;
  for (std::string_view items = record.items; storage::take_item(items, item); loop.step()) {
    if (is_in_copy(ledger_, record, item)) continue;
    const storage::Effect& effect = item.change.effect;
    if (item.kind == ItemKind::kChange || item.kind == ItemKind::kConflict) {
      merger_.arrive(record, item);
    } else if (item.kind != ItemKind::kEffect) {
      CHECK(ledger_.change_table(item.kind, item.text, {record.stamp, record.origin}));
      return true;
    } else if (!stores_request_id(effect) ||
               task_.keyspace().find(effect.database, effect.key) == nullptr) {
      changed_users_ |= changes_users_or_functions(effect);
      task_.changes.apply_and_notify(effect);
    }
  }
  return false;
}

bool Intake::step(TimeSlice& time) {
  constexpr size_t kBatchBytes = size_t{512} << 10;
  RecordLog& log = task_.log;
  for (const Link* link : links_.all()) log.builder().observe(link->queue().newest());
  note_.assign(1, static_cast<char>(storage::NoteKind::kArrived));
  bool changed_table = false;
  while (!changed_table && note_.size() + log.open_bytes() < kBatchBytes) {
    Link* const link = next_link();
    if (link == nullptr) break;
    prefetch(link->queue());
    const RegionRecord& record = *link->queue().next(ledger_.progress().logged);
    if (const std::string objection = objection_to(record); !objection.empty()) {
      links_.refuse(*link, base::concat("'", ledger_.table().name_of(ledger_.self()),
                                        "' does not take a record from '",
                                        ledger_.table().name_of(link->region()), "': ", objection));
      break;
    }
    changed_table = apply(record);
    base::append_long(note_, record.bytes);
    ++records_;
    const size_t steps = 1 + record.items.size() / 64;
    link->queue().pop();
    if (time.over(steps)) break;
  }
  if (note_.size() == 1) return false;
  merger_.end_arrivals();
  ledger_.save_progress();
  log.change({.kind = EffectKind::kRegionNote, .value = note_}, task_.clock.now_ms());
  base::clear_for_reuse(note_, 2 * kBatchBytes);
  if (std::exchange(changed_users_, false)) access_.refresh();
  task_.changes.seal();
  if (changed_table) links_.follow_table();
  return true;
}

}  // namespace kvorum::server
