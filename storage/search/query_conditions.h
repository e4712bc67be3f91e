// Parses the leaves of a query: words, phrases, tags, ranges, circles. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "storage/search/query.h"
#include "storage/search/token_reader.h"

namespace kvorum::search {

// Nullopt: the part vanishes from its query, as a stop word does.
using QueryPart = std::optional<Query>;

// An intersection or a union of the children. One child stands for itself.
[[nodiscard]] QueryPart join(Query::Kind kind, std::vector<Query> children, Nearness nearness = {});

// The text with a backslash before each byte that has a meaning in a wildcard.
[[nodiscard]] std::string literal_in_wildcard(std::string_view text);

[[nodiscard]] bool begins_text(const TokenReader& in);
// A word, a pattern, a phrase, or the text of a search box with its attributes.
QueryPart read_text(TokenReader& in, TextFields fields);

// Call these after "@name:", and the last one after "@name".
QueryPart read_tags(TokenReader& in, const Token& name);
QueryPart read_brackets(TokenReader& in, const Token& name);
QueryPart read_comparison(TokenReader& in, const Token& name);

// ismissing(@field)
QueryPart read_missing(TokenReader& in);
// "=>{$name: value; …}"
[[nodiscard]] bool begins_attributes(const TokenReader& in);
void read_attributes(TokenReader& in, QueryPart& part);

// An error for a point off the map, a radius that is not positive, or an unknown unit.
[[nodiscard]] absl::StatusOr<Query::Circle> make_circle(storage::GeoPoint center, double radius,
                                                        std::string_view unit);
// The nearest number inside an end that is left out.
[[nodiscard]] double exclusive_bound(double end, bool is_low);

}  // namespace kvorum::search
