#include "storage/regions/table_change.h"

#include <algorithm>

namespace kvorum::storage {

namespace {

bool has_confirmed(const Region& removed, RegionId region) {
  return std::find(removed.removal_confirmed_by.begin(), removed.removal_confirmed_by.end(),
                   region) != removed.removal_confirmed_by.end();
}

bool admit_region(RegionTable& table, FieldReader& fields, RegionStamp by) {
  Region region;
  region.id = take_region_id(fields);
  region.name = fields.text();
  region.incarnation = fields.id();
  region.admitted = by;
  if (!fields.done() || !is_region_name(region.name) || region.id <= table.regions.back().id) {
    return false;
  }
  table.regions.push_back(std::move(region));
  return true;
}

bool move_homes(RegionTable& table, FieldReader& fields) {
  const auto databases = fields.number<uint32_t>((1U << table.homes.size()) - 1);
  const RegionId home{fields.number<uint16_t>()};
  const Region* const region = table.find(home);
  fields.require(home == kNoRegion ? databases >> kShortOfSystem == 0
                                   : region != nullptr && !region->gone);
  for (int database = 0; database < kLowDatabases; ++database) {
    fields.require((databases >> database & 1) == 0 || !table.is_shared(database));
  }
  if (!fields.done()) return false;
  for (size_t database = 0; database < table.homes.size(); ++database) {
    if ((databases >> database & 1) != 0) table.homes[database] = home;
  }
  return true;
}

// All open removals end together: a removed region may pass on the records of another one.
void complete_removals(RegionTable& table) {
  if (table.find(table.self)->removed) return;
  for (const Region& removed : table.regions) {
    for (const Region& remaining : table.regions) {
      if (removed.removed && !removed.gone && !remaining.removed &&
          !has_confirmed(removed, remaining.id))
        return;
    }
  }
  for (Region& region : table.regions) region.gone = region.removed;
  const RegionId heir =
      std::find_if(table.regions.begin(), table.regions.end(), [](const Region& each) {
        return !each.removed;
      })->id;
  for (RegionId& home : table.homes) {
    if (home != kNoRegion && table.find(home)->gone) home = heir;
  }
}

bool remove_region(RegionTable& table, FieldReader& fields, RegionStamp by) {
  Region* const region = table.find(take_region_id(fields));
  if (!fields.done() || region == nullptr || region->id == by.region) return false;
  region->removed = true;
  if (!has_confirmed(*region, by.region)) region->removal_confirmed_by.push_back(by.region);
  if (region->id == table.self) table.stage = RegionStage::kRemoved;
  complete_removals(table);
  return true;
}

}  // namespace

std::string admit_text(RegionId id, std::string_view name, const RandomId& incarnation) {
  std::string text;
  append_varint(id.value(), text);
  append_sized(name, text);
  append_id(incarnation, text);
  return text;
}

std::string home_text(uint32_t databases, RegionId home) {
  std::string text;
  append_varint(databases, text);
  append_varint(home.value(), text);
  return text;
}

std::string removed_text(RegionId id) {
  std::string text;
  append_varint(id.value(), text);
  return text;
}

bool change_table(RegionTable& table, ItemKind kind, std::string_view text, RegionStamp by) {
  FieldReader fields(text);
  if (kind == ItemKind::kAdmit) return admit_region(table, fields, by);
  if (kind == ItemKind::kHome) return move_homes(table, fields);
  return kind == ItemKind::kRemoved && remove_region(table, fields, by);
}

std::vector<RegionId> unconfirmed_removals(const RegionTable& table) {
  std::vector<RegionId> ids;
  for (const Region& region : table.regions) {
    if (region.removed && !has_confirmed(region, table.self)) ids.push_back(region.id);
  }
  return ids;
}

}  // namespace kvorum::storage
