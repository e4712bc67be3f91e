// What FT.CREATE says of an index. The log holds its arguments, and each node parses them. So a
// later version must accept all that this one does, with the same meaning. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/numeric/int128.h"
#include "absl/status/statusor.h"
#include "storage/disk/types.h"
#include "storage/json/path.h"
#include "storage/search/argument_reader.h"
#include "storage/search/stemmer.h"
#include "storage/search/vectors/vector_field.h"
#include "storage/search/words.h"
#include "storage/values/value_type.h"

namespace kvorum::search {

enum class FieldType : uint8_t { kText, kTag, kNumeric, kGeo, kVector };

// As in FT.CREATE.
[[nodiscard]] std::string_view name_of(FieldType type);

// A set of text fields: each has one bit.
using TextFields = absl::uint128;
inline constexpr TextFields kAllTextFields = absl::Uint128Max();

struct Field {
  size_t number = 0;       // its place among the definition's fields
  std::string identifier;  // a field of hashes, or a path in documents
  std::string name;        // in queries
  json::Path path;         // in documents
  FieldType type = FieldType::kText;
  TextFields bit = 0;             // of a text field that is indexed
  double weight = 1;              // of a text field
  std::optional<char> separator;  // of a tag field
  VectorField vector;
  Cutting cutting = Cutting::kPlain;  // of a text field
  bool case_sensitive = false;
  bool sortable = false;
  bool sorts_as_written = false;  // UNF
  bool no_stem = false;
  bool no_index = false;
  bool with_suffix_trie = false;  // only shown
  bool index_empty = false;
  bool index_missing = false;
};

struct Definition {
  // Null if there is none.
  [[nodiscard]] const Field* find(std::string_view name) const;
  [[nodiscard]] bool is_on_json() const { return type == storage::ValueType::kDocument; }
  [[nodiscard]] bool has_prefix_of(std::string_view key) const;
  // As in Redis, a whole hash is returned without its score and its language.
  [[nodiscard]] bool hides(std::string_view hash_field) const;
  // REQUIRES: `altered` is this definition with further fields.
  void take_new_fields(Definition altered);

  storage::ValueType type = storage::ValueType::kHash;
  std::vector<std::string> prefixes;  // at least one
  std::optional<std::string> filter;  // see covered_keys.h
  storage::Hlc least_stamp{0};        // SKIPINITIALSCAN: keys with an earlier one are left out
  bool skips_initial_scan = false;
  Language language = Language::kEnglish;
  std::optional<Field> language_field;
  double score = 1;
  std::optional<Field> score_field;
  std::optional<std::vector<std::string>> own_stop_words;
  StopWords stop_words = StopWords::of_english();
  std::vector<std::string_view> hints;  // NOOFFSETS and its like, which are only shown
  std::deque<Field> fields;  // searches point to them, also while FT.ALTER appends others
  TextFields text_fields = 0, stemmed_fields = 0, folded_fields = 0;
  std::string_view feature_of_version_17;  // one that needs that format version; empty: none
};

// `arguments`: those after the index's name.
[[nodiscard]] absl::StatusOr<Definition> parse_definition(std::string_view index,
                                                          Arguments arguments);

// As in Redis's search, "$name" is short for "$.name".
[[nodiscard]] absl::StatusOr<json::Path> parse_field_path(std::string_view text);

// The arguments as storage::kIndexesKey holds them.
[[nodiscard]] std::string encode_definition(Arguments arguments);
[[nodiscard]] absl::StatusOr<Definition> decode_definition(std::string_view index,
                                                           std::string_view bytes);
// For SKIPINITIALSCAN: the same bytes with Definition::least_stamp.
[[nodiscard]] std::string with_least_stamp(std::string_view bytes, storage::Hlc stamp);
// The least stamp of an index that skips no key. It is not 0, which stands for no stamp yet.
inline constexpr storage::Hlc kFirstStamp{1};
struct StampAndRest {
  storage::Hlc least_stamp{0};
  std::string_view rest;
};
// Undoes any with_least_stamp().
[[nodiscard]] StampAndRest split_least_stamp(std::string_view bytes);
// The same bytes with further fields, for FT.ALTER.
[[nodiscard]] absl::StatusOr<std::string> with_more_fields(std::string_view index,
                                                           std::string_view bytes,
                                                           Arguments fields);
// True if FT.ALTER can make `after` of `before`, and both cover the same keys.
[[nodiscard]] bool only_adds_fields(std::string_view index, std::string_view before,
                                    std::string_view after);

// An alias stands there like an index, with the arguments ALIAS and the index's name.
[[nodiscard]] std::string encode_alias(std::string_view index);
// The index's name; nullopt if the bytes are a definition.
[[nodiscard]] std::optional<std::string_view> decode_alias(std::string_view bytes);

}  // namespace kvorum::search
