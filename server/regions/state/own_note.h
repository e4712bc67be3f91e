// Collects the items that the open record sends to other regions, and appends them as a *note*
// (storage/regions/region_record.h) when the record is sealed. Belongs to the loop.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "server/regions/state/ledger.h"
#include "storage/regions/region_record.h"

namespace kvorum::server {

class OwnNote {
 public:
  OwnNote(TaskContext& task, Ledger& ledger) : task_(task), ledger_(ledger) {}

  // Opens a record if none is open, and marks it to be sent to other regions. Returns its stamp.
  storage::RegionStamp open();
  // Applies the effect, and adds an item that points at it. `tag`: see append_item_reference().
  // True if it has emptied a collection.
  bool apply_as_item(const storage::Effect& effect, uint8_t tag, storage::ExpiryMs seen_expiry_ms);
  void add(const storage::SharedChange& change);
  void add(storage::ItemKind kind, std::string_view text);
  // Adds an item, and applies it to the region table. REQUIRES: storage::change_table() accepts it.
  void change_table(storage::ItemKind kind, std::string_view text);
  // The approximate size of the items when sent, including the effects that they point at.
  [[nodiscard]] size_t travelling_bytes() const { return items_.size() + referenced_bytes_; }

  // See RegionInterface::record_ends.
  void record_ends(bool sealed);

 private:
  TaskContext& task_;
  Ledger& ledger_;
  bool open_ = false;
  std::string items_, note_;
  size_t referenced_bytes_ = 0;
};

}  // namespace kvorum::server
