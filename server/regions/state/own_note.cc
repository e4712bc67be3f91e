#include "server/regions/state/own_note.h"

#include <utility>

#include "base/buffers.h"
#include "base/check.h"

namespace kvorum::server {

storage::RegionStamp OwnNote::open() {
  open_ = true;
  return {task_.log.open(task_.clock.now_ms()), ledger_.self()};
}

bool OwnNote::apply_as_item(const storage::Effect& effect, uint8_t tag,
                            storage::ExpiryMs seen_expiry_ms) {
  open();
  const size_t begin = task_.log.open_bytes();
  const bool emptied = task_.changes.apply_here(effect);
  referenced_bytes_ += task_.log.open_bytes() - begin;
  storage::append_item_reference(tag, seen_expiry_ms, begin - storage::kRecordHeaderBytes, items_);
  return emptied;
}

void OwnNote::add(const storage::SharedChange& change) {
  open();
  storage::append_item(change, items_);
}

void OwnNote::add(storage::ItemKind kind, std::string_view text) {
  open();
  storage::append_item(kind, text, items_);
}

void OwnNote::change_table(storage::ItemKind kind, std::string_view text) {
  add(kind, text);
  CHECK(ledger_.change_table(kind, text, open()));
}

void OwnNote::record_ends(bool sealed) {
  if (!std::exchange(open_, false)) return;
  if (sealed) {
    note_.assign(1, storage::kOwnNote);
    if (items_.empty() || ledger_.table().count() == ledger_.table().regions.size()) {
      ledger_.progress().shown.append_to(note_);
    } else {
      // The entries of regions that are gone change no more: the empty records tell them.
      storage::VersionVector seen = ledger_.progress().shown;
      for (const storage::Region& region : ledger_.table().regions) {
        if (region.gone) seen.erase(region.id);
      }
      seen.append_to(note_);
    }
    base::append_long(note_, items_);
    RecordLog& log = task_.log;
    const int64_t now_ms = task_.clock.now_ms();
    log.change({.kind = storage::EffectKind::kRegionNote, .value = note_}, now_ms);
    ledger_.note_own(log.open(now_ms), !items_.empty());
  }
  constexpr size_t kKeptBytes = size_t{1} << 20;
  if (items_.capacity() > kKeptBytes) {
    base::clear_and_free(items_);
    base::clear_and_free(note_);
  }
  items_.clear();
  referenced_bytes_ = 0;
}

}  // namespace kvorum::server
