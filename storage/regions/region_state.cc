#include "storage/regions/region_state.h"

#include <algorithm>

namespace kvorum::storage {

namespace {

void append_region(const Region& region, std::string& out) {
  append_varint(region.id.value(), out);
  append_sized(region.name, out);
  append_id(region.incarnation, out);
  append_hlc(region.admitted.hlc, out);
  append_varint(region.admitted.region.value(), out);
  append_varint(region.removed ? 1 : 0, out);
  append_varint(region.gone ? 1 : 0, out);
  append_varint(region.removal_confirmed_by.size(), out);
  for (const RegionId id : region.removal_confirmed_by) append_varint(id.value(), out);
}

Region take_region(FieldReader& fields) {
  Region region;
  region.id = take_region_id(fields);
  region.name = fields.text();
  region.incarnation = fields.id();
  region.admitted.hlc = fields.hlc();
  region.admitted.region = RegionId{fields.number<uint16_t>()};
  region.removed = fields.flag();
  region.gone = fields.flag();
  for (auto left = fields.number<uint16_t>(); left > 0 && fields.ok(); --left) {
    region.removal_confirmed_by.push_back(take_region_id(fields));
  }
  fields.require(is_region_name(region.name) && (region.removed || !region.gone));
  return region;
}

void append_checkpoint(const Checkpoint& checkpoint, std::string& out) {
  append_varint(checkpoint.lsn.value(), out);
  append_hlc(checkpoint.hlc, out);
  checkpoint.vector.append_to(out);
}

Checkpoint take_checkpoint(FieldReader& fields) {
  return {Lsn{fields.number(UINT64_MAX - 1)}, fields.hlc(), VersionVector::take(fields)};
}

}  // namespace

bool is_region_name(std::string_view name) {
  constexpr size_t kMaxNameBytes = 64;
  return !name.empty() && name.size() <= kMaxNameBytes &&
         std::all_of(name.begin(), name.end(), [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                  c == '.' || c == '-' || c == '_';
         });
}

const Region* RegionTable::find(RegionId id) const {
  for (const Region& region : regions) {
    if (region.id == id) return &region;
  }
  return nullptr;
}

Region* RegionTable::find(RegionId id) {
  for (Region& region : regions) {
    if (region.id == id) return &region;
  }
  return nullptr;
}

const Region* RegionTable::find(std::string_view name) const {
  for (const Region& region : regions) {
    if (!region.removed && region.name == name) return &region;
  }
  return nullptr;
}

std::string_view RegionTable::name_of(RegionId id) const {
  const Region* region = find(id);
  return region == nullptr ? std::string_view("?") : region->name;
}

size_t RegionTable::count() const {
  return static_cast<size_t>(
      std::count_if(regions.begin(), regions.end(), [](const Region& each) { return !each.gone; }));
}

std::string base_key(int database, std::string_view key, bool missing) {
  std::string name(1, static_cast<char>(database | (missing ? kMissingBaseFlag : 0)));
  base::append_long(name, key);
  return name;
}

std::string encode(const RegionTable& table) {
  std::string out;
  append_id(table.federation, out);
  append_varint(table.self.value(), out);
  append_varint(static_cast<uint8_t>(table.stage), out);
  append_varint(table.regions.size(), out);
  for (const Region& region : table.regions) append_region(region, out);
  for (const RegionId home : table.homes) append_varint(home.value(), out);
  table.copied.append_to(out);
  return out;
}

std::optional<RegionTable> decode_region_table(std::string_view bytes) {
  FieldReader fields(bytes);
  RegionTable table;
  table.federation = fields.id();
  table.self = RegionId{fields.number<uint16_t>()};
  table.stage =
      static_cast<RegionStage>(fields.number(static_cast<uint8_t>(RegionStage::kRolledBack)));
  for (auto left = fields.number<uint16_t>(); left > 0 && fields.ok(); --left) {
    const RegionId before = table.regions.empty() ? kNoRegion : table.regions.back().id;
    table.regions.push_back(take_region(fields));
    fields.require(table.regions.back().id > before);
  }
  for (RegionId& home : table.homes) {
    home = RegionId{fields.number<uint16_t>()};
    fields.require(home == kNoRegion || table.find(home) != nullptr);
  }
  table.copied = VersionVector::take(fields);
  fields.require(table.stage == RegionStage::kCopying ||
                 (table.stage > RegionStage::kCopying && table.find(table.self) != nullptr &&
                  table.primary() != kNoRegion));
  return fields.done() ? std::optional(std::move(table)) : std::nullopt;
}

std::string encode(const RegionProgress& progress) {
  std::string out;
  progress.logged.append_to(out);
  progress.shown.append_to(out);
  append_varint(progress.heard.size(), out);
  for (const auto& [region, heard] : progress.heard) {
    append_varint(region.value(), out);
    heard.seen.append_to(out);
    append_varint(static_cast<uint64_t>(heard.time_ms), out);
  }
  return out;
}

std::optional<RegionProgress> decode_region_progress(std::string_view bytes) {
  FieldReader fields(bytes);
  RegionProgress progress;
  progress.logged = VersionVector::take(fields);
  progress.shown = VersionVector::take(fields);
  for (auto left = fields.number<uint16_t>(); left > 0 && fields.ok(); --left) {
    const RegionId region = take_region_id(fields);
    progress.heard[region] = {VersionVector::take(fields), fields.number<ExpiryMs>()};
  }
  return fields.done() ? std::optional(std::move(progress)) : std::nullopt;
}

std::string encode(const StoredTime& time) {
  std::string out;
  append_varint(static_cast<uint64_t>(time.time_ms), out);
  append_varint(static_cast<uint64_t>(time.stamps_ahead_ms), out);
  if (time.doubted_until != Hlc{0}) {
    append_hlc(time.doubted_until, out);
    append_varint(static_cast<uint64_t>(time.unconfirmed_ms), out);
  }
  return out;
}

std::optional<StoredTime> decode_stored_time(std::string_view bytes) {
  constexpr int64_t kMostMs = int64_t{1} << 48;
  FieldReader fields(bytes);
  StoredTime time{fields.number(kMostMs), fields.number(kMostMs)};
  if (!fields.rest().empty()) {
    time.doubted_until = fields.hlc();
    time.unconfirmed_ms = fields.number(kMostMs);
    fields.require(time.doubted_until != Hlc{0});
  }
  return fields.done() ? std::optional(time) : std::nullopt;
}

std::string encode(const RegionMark& mark) {
  std::string out;
  append_hlc(mark.settled, out);
  append_checkpoint(mark.floor, out);
  append_checkpoint(mark.resume, out);
  append_varint(mark.base_table - kFirstBaseTable, out);
  for (const Hlc stamp : mark.unchanged_until) append_hlc(stamp, out);
  return out;
}

std::optional<RegionMark> decode_region_mark(std::string_view bytes) {
  FieldReader fields(bytes);
  RegionMark mark;
  mark.settled = fields.hlc();
  mark.floor = take_checkpoint(fields);
  mark.resume = take_checkpoint(fields);
  mark.base_table = kFirstBaseTable + fields.number<uint8_t>(1);
  for (Hlc& stamp : mark.unchanged_until) stamp = fields.hlc();
  return fields.done() ? std::optional(std::move(mark)) : std::nullopt;
}

}  // namespace kvorum::storage
