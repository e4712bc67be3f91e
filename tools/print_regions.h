// Formats the log's multi-region replication data, as text and as JSON. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "storage/keyspace/effect.h"
#include "storage/regions/region_record.h"
#include "tools/json.h"

namespace kvorum::tools {

// Returns "own" or "arrived" (from another region) for an effect of kind kRegionNote.
[[nodiscard]] std::string_view note_kind(const storage::Effect& note);
// Describes the record without its items. Origin 0 means this region, whose notes omit its id.
[[nodiscard]] std::string describe(const storage::RegionRecord& record);
void add_region_record(const storage::RegionRecord& record, JsonObject& object);
[[nodiscard]] std::string_view name_of(const storage::Item& item);
// True if the item carries an effect rather than text.
[[nodiscard]] bool has_effect(const storage::Item& item);

// The decoded value as text, if the effect sets one of the keys of region_state.h.
[[nodiscard]] std::optional<std::string> describe_region_state(const storage::Effect& effect);

}  // namespace kvorum::tools
