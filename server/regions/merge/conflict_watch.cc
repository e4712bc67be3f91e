#include "server/regions/merge/conflict_watch.h"

#include <algorithm>

#include "base/text.h"

namespace kvorum::server {

using storage::Hlc;
using storage::ItemKind;

ConflictWatch::ConflictWatch(Node& node, const Ledger& ledger, OwnNote& note, RegionAlarms& alarms,
                             bool reads_backlog)
    : node_(node),
      ledger_(ledger),
      alarms_(alarms),
      own_writes_(ledger.self(), node.keyspace().hash_seed()),
      list_(node, note) {
  if (reads_backlog) {
    cursor_ =
        std::make_unique<BacklogCursor>(node.host(), node.log(), ledger.self(), ledger.mark.floor);
  }
}

bool ConflictWatch::read_backlog(TimeSlice& time) {
  if (ready()) return false;
  const BacklogCursor::Stop stop = cursor_->read(
      node_.log().last().lsn,
      [&](const storage::RegionRecord& record) {
        remember(record);
        time.over(1 + record.items.size() / 256);
      },
      [&time] { return time.over(); });
  // A backlog that cannot be read stops the rebuild too, which says so.
  if (stop == BacklogCursor::Stop::kAtEnd || stop == BacklogCursor::Stop::kFailed)
    cursor_ = nullptr;
  return stop == BacklogCursor::Stop::kEnough;
}

void ConflictWatch::remember(const storage::RegionRecord& record) {
  const bool own = record.origin == ledger_.self();
  storage::Item item;
  base::LongLoop loop;
  for (std::string_view items = record.items; storage::take_item(items, item); loop.step()) {
    if (item.kind == ItemKind::kChange && own) {
      own_writes_.stage(item.change);
    } else if (item.kind == ItemKind::kChange) {
      own_writes_.note_arrived(item.change, record, [](const storage::Row*, Hlc) {});
    } else if (item.kind == ItemKind::kConflict && own) {
      const std::optional<storage::Conflict> conflict = storage::decode_conflict(item.text);
      if (conflict.has_value() && conflict->winner.region == storage::kNoRegion) {
        own_writes_.take_refused(conflict->database, conflict->key, conflict->loser.hlc);
      }
    }
  }
  own_writes_.add_staged(record.stamp);
}

void ConflictWatch::record_ends(bool sealed) {
  if (!sealed) return own_writes_.drop_staged();
  own_writes_.add_staged(node_.log().open(node_.clock().now_ms()));
}

void ConflictWatch::note_arrived(const storage::RegionRecord& record, const storage::Item& item) {
  if (item.kind == ItemKind::kConflict) return list_.add(item.text);
  own_writes_.note_arrived(item.change, record, [&](const storage::Row* element, Hlc own) {
    list_.report_overwritten(item.change, element, {own, ledger_.self()},
                             {record.stamp, record.origin});
  });
}

void ConflictWatch::note_refused(uint8_t database, std::string_view key, Hlc stamp) {
  if (ledger_.is_member() && own_writes_.take_refused(database, key, stamp)) {
    list_.report_refused(database, key, {stamp, ledger_.self()});
  }
}

void ConflictWatch::tick() {
  constexpr size_t kLeastBytes = size_t{16} << 20;
  const size_t most_bytes = std::max({kLeastBytes, node_.options().values().region_history_memory,
                                      node_.keyspace().live_bytes() / 2});
  if (own_writes_.forget_some(ledger_.horizon(), most_bytes)) {
    alarms_.raise("conflicts",
                  "so much was written while a region is absent that conflicts of the oldest of "
                  "these writes will not be listed; region-history-memory is the limit");
  }
}

}  // namespace kvorum::server
