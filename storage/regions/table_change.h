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

// The texts of ItemKind::kAdmit, kHome and kRemoved.
[[nodiscard]] std::string admit_text(RegionId id, std::string_view name,
                                     const RandomId& incarnation);
// `databases`: bit n stands for database n, the system database included. `home` kNoRegion: they
// are shared from now on.
[[nodiscard]] std::string home_text(uint32_t databases, RegionId home);
// The sender takes no more records from this region itself.
[[nodiscard]] std::string removed_text(RegionId id);

// `by`: the item's record. False, and nothing has changed, if the text is none or contradicts the
// table.
[[nodiscard]] bool change_table(RegionTable& table, ItemKind kind, std::string_view text,
                                RegionStamp by);

// The removed regions of which this one has not said so yet.
[[nodiscard]] std::vector<RegionId> unconfirmed_removals(const RegionTable& table);

}  // namespace kvorum::storage
