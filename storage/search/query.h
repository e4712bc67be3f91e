// A parsed query, as a tree. Its fields are those of one Definition. Plain values.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "storage/search/definition.h"
#include "storage/search/number_column.h"
#include "storage/search/vectors/vector_query.h"
#include "storage/values/earth.h"

namespace kvorum::search {

// Which words or tags are meant.
struct TermPattern {
  enum class Kind : uint8_t {
    kExact,
    kStemmed,   // the word, and all that have its stem
    kWildcard,  // "*" is any letters, "?" is one, and a backslash takes the next byte as it is
    kFuzzy,     // up to `distance` letters are added, removed or replaced
  };

  auto operator<=>(const TermPattern&) const = default;
  // Whether it has to be compared with the dictionary.
  [[nodiscard]] bool is_expanded() const { return kind == Kind::kWildcard || kind == Kind::kFuzzy; }

  Kind kind = Kind::kExact;
  std::string text = {};
  int distance = 0;
  // Of a fuzzy word.
  bool allows_swaps = false;  // two neighbours in the wrong order count as one edit
  bool is_prefix = false;     // a term may have any letters after it
};

// How near the words of an intersection have to be.
struct Nearness {
  [[nodiscard]] bool matters() const { return slop >= 0 || in_order; }

  int64_t slop = -1;  // other words between them, in all; negative: any number
  bool in_order = false;
};

struct Query {
  enum class Kind : uint8_t {
    kNothing,
    kEverything,
    kAnd,       // of `children`, with `nearness`
    kOr,        // of `children`
    kNot,       // of one child
    kOptional,  // everything; those that its child matches score higher
    kWord,      // any of `terms`, in any of `text_fields`; only an expansion has several
    kTag,       // any of `terms`, in `field`
    kNumber,    // `interval`, in `field`
    kCircle,    // `circle`, in `field`
    kMissing,   // the key lacks `field`
    kKey,       // the key is any of `terms`
    kVector,    // within the radius of `vector`
  };

  enum class Origin : uint8_t {
    kWritten,
    kExpansion,  // synonyms, completions or corrections of a word. They score as one word.
    kCuttings,   // a union of the same text for plain fields, and then for those with FOLD
  };

  Kind kind = Kind::kNothing;
  Origin origin = Origin::kWritten;
  std::vector<Query> children = {};
  const Field* field = nullptr;
  std::vector<TermPattern> terms = {};
  TextFields text_fields = 0;
  Interval interval = {};
  struct Circle {
    storage::GeoPoint center = {};
    double radius_m = 0;
  } circle = {};
  Nearness nearness = {};
  std::shared_ptr<VectorQuery> vector = {};
  double weight = 1;  // multiplies its score
};

}  // namespace kvorum::search
