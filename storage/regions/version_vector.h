// For each region, the stamp of its newest record that the vector's owner has. A region's records
// arrive in stamp order, so the owner has all earlier ones too. A plain value, any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "base/named_type.h"
#include "storage/disk/types.h"
#include "storage/regions/fields.h"

namespace kvorum::storage {

// 1, 2, 3 … in the order of joining; never given twice. 0: none.
using RegionId = base::NamedType<struct RegionIdTag, uint16_t>;
inline constexpr RegionId kNoRegion{0};
// A removed region counts towards this limit until its removal is complete.
inline constexpr size_t kMaxRegions = 16;

// The order in which all regions apply the changes of a shared key.
struct RegionStamp {
  Hlc hlc{0};
  RegionId region{0};
  auto operator<=>(const RegionStamp&) const = default;
};

class VersionVector {
 public:
  using Entry = std::pair<RegionId, Hlc>;

  // 0 for a region without an entry.
  [[nodiscard]] Hlc operator[](RegionId region) const {
    for (const auto& [id, stamp] : entries_) {
      if (id == region) return stamp;
    }
    return Hlc{0};
  }
  // Does nothing if the entry is as high already.
  void raise(RegionId region, Hlc stamp);
  void raise(const VersionVector& other);
  void erase(RegionId region);
  // True if no entry of `other` is higher than this vector's.
  [[nodiscard]] bool covers(const VersionVector& other) const;

  // Iterates by ascending region id.
  [[nodiscard]] auto begin() const { return entries_.begin(); }
  [[nodiscard]] auto end() const { return entries_.end(); }
  bool operator==(const VersionVector&) const = default;

  void append_to(std::string& out) const;
  [[nodiscard]] static VersionVector take(FieldReader& fields);

 private:
  absl::InlinedVector<Entry, 5> entries_;  // no stamp is 0
};

// An id of 0 makes `fields` fail.
[[nodiscard]] RegionId take_region_id(FieldReader& fields);

}  // namespace kvorum::storage
