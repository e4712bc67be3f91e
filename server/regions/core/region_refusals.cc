#include "server/regions/core/region_refusals.h"

#include <bit>

#include "base/text.h"

namespace kvorum::server {

using storage::RegionStage;

RegionRefusals::RegionRefusals(const storage::RegionTable& table, bool restored) {
  constexpr std::string_view kWayOut =
      ". Use another region; REGION LEAVE makes this one an ordinary cluster";
  if (restored) {
    of_all_keys_ =
        base::concat("REMOVED This cluster was restored from the data of a region", kWayOut);
  } else if (table.stage == RegionStage::kRemoved) {
    of_all_keys_ = base::concat("REMOVED This region was removed", kWayOut);
  } else if (table.stage == RegionStage::kRolledBack) {
    of_all_keys_ = base::concat("REMOVED This region has lost records that others have", kWayOut);
  } else if (table.stage != RegionStage::kMember) {
    of_all_keys_ = "LOADING This region is joining, and is getting the data";
  }
  for (size_t database = 0; database < table.homes.size(); ++database) {
    const storage::RegionId home = table.homes[database];
    if (!of_all_keys_.empty()) {
      of_database_[database] = of_all_keys_;
    } else if (home == storage::kNoRegion || home == table.self) {
      continue;
    } else if (database == storage::kShortOfSystem) {
      of_database_[database] =
          base::concat("READONLY Users and functions are written in the primary region, '",
                       table.name_of(home), "'");
    } else {
      of_database_[database] =
          base::concat("READONLY Database ", database, " is written in its home region, '",
                       table.name_of(home), "'");
    }
    refused_ |= 1U << database;
  }
}

std::string_view RegionRefusals::of_writing(uint32_t databases) const {
  databases &= refused_;
  if (databases == 0) return {};
  return of_database_[static_cast<size_t>(std::countr_zero(databases))];
}

}  // namespace kvorum::server
