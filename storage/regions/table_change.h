// The items that change the table of regions, and the rules of removal. Every region applies them
// alike, its own ones too. Pure, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "storage/regions/region_record.h"
#include "storage/regions/region_state.h"

namespace kvorum::storage {

// The next three functions encode Item::text for ItemKind::kAdmit, kHome and kRemoved.
[[nodiscard]] std::string admit_text(RegionId id, std::string_view name,
                                     const RandomId& incarnation);
// `databases`: bit n stands for database n, the system database included. `home` kNoRegion: they
// are shared from now on.
[[nodiscard]] std::string home_text(uint32_t databases, RegionId home);
// Announces or confirms a removal: the sender accepts no more records directly from region `id`.
[[nodiscard]] std::string removed_text(RegionId id);

// Applies an item. `by`: the stamp of its record. Returns false, and changes nothing, if the text
// is malformed or contradicts the table.
[[nodiscard]] bool change_table(RegionTable& table, ItemKind kind, std::string_view text,
                                RegionStamp by);

// The removed regions for which this region has not logged its own kRemoved item yet.
[[nodiscard]] std::vector<RegionId> unconfirmed_removals(const RegionTable& table);

}  // namespace kvorum::storage
