// Turns what an Editor has collected into the edits that take least room in the log. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "absl/status/statusor.h"
#include "storage/json/edit.h"
#include "storage/json/limits.h"
#include "storage/json/scanner.h"

namespace kvorum::json {

// Replaces one range of the text. It has no path yet, unlike an Edit.
struct TextChange {
  Verb verb;
  uint32_t subject;       // where the value begins that it changes; of children, their container
  uint32_t begin, end;    // in the document
  uint32_t children = 0;  // how many neighbours kDelete removes, or kAddMembers adds
  uint32_t bytes_begin = 0, bytes_end = 0;  // in TextChanges::new_bytes
};

struct TextChanges {
  Document document;
  std::span<const TextChange> all;  // at least one, in ascending order, without overlaps
  std::string_view new_bytes;
};

struct EditRules {
  // A result of at most this size replaces the root. An empty one always does, as a JSON.DEL that
  // empties the root would delete the key.
  size_t whole_bytes = 2;
};

// One edit for each change. Or one that sets the closest value around them all: if that is shorter
// or much quicker to replay, or if one has a name in its path that is not portable (location.h).
absl::StatusOr<Edits> edits_of(const TextChanges& changes, const EditRules& rules,
                               const MayAllocate& may_allocate);

}  // namespace kvorum::json
