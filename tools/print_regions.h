// What regions write into a log, for people and as JSON. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "storage/keyspace/effect.h"
#include "storage/regions/region_record.h"
#include "tools/json.h"

namespace kvorum::tools {

// Of an effect of kind kRegionNote: "own" or "arrived".
[[nodiscard]] std::string_view note_kind(const storage::Effect& note);
// Without the items. An origin of 0 stands for this region: its notes do not name it.
[[nodiscard]] std::string describe(const storage::RegionRecord& record);
void add_region_record(const storage::RegionRecord& record, JsonObject& object);
[[nodiscard]] std::string_view name_of(const storage::Item& item);
// True if it has an effect, and no text.
[[nodiscard]] bool has_effect(const storage::Item& item);

// The value, if the effect sets a key of region_state.h.
[[nodiscard]] std::optional<std::string> describe_region_state(const storage::Effect& effect);

}  // namespace kvorum::tools
