// JSON Merge Patch (RFC 7396) on normalised text. Any thread.
#pragma once

#include <string>
#include <string_view>

#include "storage/json/editor.h"

namespace kvorum::json {

// Members keep their order, and new ones come last. The result may exceed kMaxTextBytes.
[[nodiscard]] std::string merge_patch(std::string_view target, std::string_view patch);
// The same in a document, member by member. If the patch changes nothing, it still is a change.
void merge_patch(Editor& editor, const Match& target, std::string_view patch);

}  // namespace kvorum::json
