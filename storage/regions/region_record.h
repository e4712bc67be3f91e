// What travels between regions, and how a region's log holds it: in a *note*, an effect that
// changes no key (EffectKind::kRegionNote). docs/internals/wal-format.md has the bytes. Pure, any
// thread.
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
  kChange = 1,   // of a shared key; encoded as its ChangeKind
  kEffect = 32,  // on a database of which the sender is the home, or on the system database
  // These have a text (region_state.h, conflict.h).
  kAdmit = 33,
  kHome = 34,
  kRemoved = 35,
  kConflict = 36,
};

struct Item {
  ItemKind kind = ItemKind::kEffect;
  SharedChange change;     // of kEffect only the effect
  std::string_view text;   // of the others
  std::string_view bytes;  // all of it, as take_item() has found it
};

void append_item(const SharedChange& change, std::string& out);
void append_item(const Effect& effect, std::string& out);
void append_item(ItemKind kind, std::string_view text, std::string& out);
// Only in a note of kind kOwn: the same for an effect that stands at `offset` in the payload of the
// note's record. `tag`: a ChangeKind, or ItemKind::kEffect.
void append_item_reference(uint8_t tag, ExpiryMs seen_expiry_ms, size_t offset, std::string& out);
// False if the bytes are no item. Whether a change is valid is not checked (resolve.h).
[[nodiscard]] bool take_item(std::string_view& bytes, Item& item);

// One command, script or transaction of one region. Without items it only tells time and vector.
struct RegionRecord {
  RegionId origin{0};
  Hlc stamp{0};
  Hlc previous{0};  // the stamp of the origin's record before it; 0: none
  ExpiryMs time_ms = 0;
  VersionVector seen;  // of the other regions, as far as clients could see their changes
  std::string_view items;
  std::string_view bytes;  // all of it, as take_region_record() has found it
};

void append_region_record(const RegionRecord& record, std::string& out);
// False if the bytes are none. Does not look into the items.
[[nodiscard]] bool take_region_record(std::string_view& bytes, RegionRecord& record);

// The first byte of a note.
enum class NoteKind : uint8_t {
  kOwn = kOwnNote,  // the vector and the items of this region's record; its last effect
  kArrived = 2,     // records of other regions, whole; after what they do
};

// Finds the region records in the records of a log, read in order.
class NoteReader {
 public:
  // `previous`: the stamp of this region's newest record before the first one that is read.
  NoteReader(RegionId self, Hlc previous) : self_(self), previous_(previous) {}

  // Calls `visit` for each, in order; its strings are valid during the call. False if a note is
  // malformed.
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
