// The records that regions exchange, each a list of *items*. A region's log stores them in *notes*,
// effects that change no key (EffectKind::kRegionNote). docs/internals/wal-format.md has the
// encoding. Pure, any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "storage/keyspace/shared_change.h"
#include "storage/log/record.h"
#include "storage/regions/version_vector.h"

namespace kvorum::storage {

// The most that one record may carry to other regions. The receiver logs it and its effects in one
// record.
inline constexpr size_t kMaxTravellingBytes = size_t{600} << 20;

// The numbers are part of the formats, and follow those of ChangeKind.
enum class ItemKind : uint8_t {
  kChange = 1,   // a change of a shared key; encoded as its ChangeKind
  kEffect = 32,  // an effect on a database whose home is the sender, or on the system database
  // The remaining kinds carry Item::text (table_change.h, conflict.h).
  kAdmit = 33,
  kHome = 34,
  kRemoved = 35,
  kConflict = 36,
};

struct Item {
  ItemKind kind = ItemKind::kEffect;
  SharedChange change;     // for kChange; kEffect uses only change.effect
  std::string_view text;   // for the other kinds
  std::string_view bytes;  // the whole encoded item; set by take_item()
};

void append_item(const SharedChange& change, std::string& out);
void append_item(const Effect& effect, std::string& out);
void append_item(ItemKind kind, std::string_view text, std::string& out);
// Appends an item that only points at its effect, at `offset` in the payload of the note's record.
// Allowed only in a note of kind kOwn. `tag`: a ChangeKind, or ItemKind::kEffect.
void append_item_reference(uint8_t tag, ExpiryMs seen_expiry_ms, size_t offset, std::string& out);
// Consumes one item; false if malformed. Does not validate a change: see is_valid() in resolve.h.
[[nodiscard]] bool take_item(std::string_view& bytes, Item& item);

// One command, script or transaction of one region. A record without items is a heartbeat.
struct RegionRecord {
  RegionId origin{0};
  Hlc stamp{0};
  Hlc previous{0};  // the stamp of the origin's record before it; 0: none
  ExpiryMs time_ms = 0;
  VersionVector seen;  // the other regions' records that were visible to the origin's clients
  std::string_view items;
  std::string_view bytes;  // the whole encoded record; set by take_region_record()
};

void append_region_record(const RegionRecord& record, std::string& out);
// Consumes one record; false if malformed. Does not parse the items.
[[nodiscard]] bool take_region_record(std::string_view& bytes, RegionRecord& record);

// The first byte of a note.
enum class NoteKind : uint8_t {
  kOwn = kOwnNote,  // the vector and the items of this region's record; its last effect
  kArrived = 2,     // whole records of other regions; follows the effects that they caused
};

// Finds the region records in the records of a log, read in order.
class NoteReader {
 public:
  // `previous`: the stamp of this region's newest record before the first one that is read.
  NoteReader(RegionId self, Hlc previous) : self_(self), previous_(previous) {}

  // Calls `visit` for each region record in `record`, in order; its strings are valid during the
  // call. False if a note is malformed.
  [[nodiscard]] bool read(const RecordView& record,
                          absl::FunctionRef<void(const RegionRecord&)> visit);

 private:
  [[nodiscard]] bool read_own(const RecordView& record, std::string_view note,
                              absl::FunctionRef<void(const RegionRecord&)> visit);

  RegionId self_;
  Hlc previous_;
  std::string items_, bytes_;  // kept for their capacity
};

}  // namespace kvorum::storage
