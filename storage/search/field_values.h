// Reads what a hash or a document holds for a field of an index. Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "storage/json/matches.h"
#include "storage/keyspace/entry.h"
#include "storage/search/definition.h"
#include "storage/search/words.h"
#include "storage/values/earth.h"

namespace kvorum::search {

// A key of the index's type.
struct IndexedValue {
  const storage::Entry& entry;
  uint64_t hash_seed;  // of its keyspace
};

// Calls `visit` with the text of each value: a hash has one, a path or an array may give several.
// A vector's value in a document is the text of its array.
// False: the key lacks the field. An error: a JSON value has a type that the field does not take.
absl::StatusOr<bool> for_each_value(const IndexedValue& stored, const Field& field,
                                    VisitText visit);
// REQUIRES: the key is a hash.
[[nodiscard]] inline storage::Elements::Place find_in_hash(const IndexedValue& stored,
                                                           const Field& field) {
  return stored.entry.elements(stored.hash_seed).find(field.identifier);
}
// As for_each_value(), for the matches of the field's path.
absl::Status for_each_matched_value(std::string_view document, const json::Matches& matches,
                                    const Field& field, VisitText visit);

// By LANGUAGE_FIELD. The index's language if the key names none that is known.
[[nodiscard]] Language language_of(const IndexedValue& stored, const Definition& definition);

// "longitude,latitude". Nullopt also for a point that is not on the map.
[[nodiscard]] std::optional<storage::GeoPoint> parse_point(std::string_view text);

}  // namespace kvorum::search
