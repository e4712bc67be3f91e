#include "storage/regions/version_vector.h"

#include <algorithm>

namespace kvorum::storage {

void VersionVector::raise(RegionId region, Hlc stamp) {
  if (stamp == Hlc{0}) return;
  auto* at = entries_.begin();
  while (at != entries_.end() && at->first < region) ++at;
  if (at == entries_.end() || at->first != region) {
    entries_.insert(at, {region, stamp});
  } else {
    at->second = std::max(at->second, stamp);
  }
}

void VersionVector::raise(const VersionVector& other) {
  for (const auto& [region, stamp] : other) raise(region, stamp);
}

void VersionVector::erase(RegionId region) {
  auto* const at = std::find_if(entries_.begin(), entries_.end(),
                                [region](const Entry& each) { return each.first == region; });
  if (at != entries_.end()) entries_.erase(at);
}

bool VersionVector::covers(const VersionVector& other) const {
  return std::all_of(other.begin(), other.end(),
                     [this](const Entry& each) { return (*this)[each.first] >= each.second; });
}

void VersionVector::append_to(std::string& out) const {
  append_varint(entries_.size(), out);
  for (const auto& [region, stamp] : entries_) {
    append_varint(region.value(), out);
    append_hlc(stamp, out);
  }
}

VersionVector VersionVector::take(FieldReader& fields) {
  VersionVector vector;
  for (auto left = fields.number<uint16_t>(); left > 0 && fields.ok(); --left) {
    const RegionId region = take_region_id(fields);
    const Hlc stamp = fields.hlc();
    fields.require(stamp != Hlc{0} &&
                   (vector.entries_.empty() || vector.entries_.back().first < region));
    if (fields.ok()) vector.entries_.emplace_back(region, stamp);
  }
  return vector;
}

RegionId take_region_id(FieldReader& fields) {
  const RegionId region{fields.number<uint16_t>()};
  fields.require(region != kNoRegion);
  return region;
}

}  // namespace kvorum::storage
