// The parts of a plan of FT.AGGREGATE, with all names resolved to slots. Data only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "storage/json/path.h"
#include "storage/search/aggregate/expression.h"
#include "storage/search/definition.h"

namespace kvorum::search::aggregate {

// Fills one slot from a match.
struct Load {
  enum class Source : uint8_t {
    kKey,
    kScore,
    kDistance,
    kHashField,
    kWholeHash,  // a list of names and values in turn
    kPath,
  };

  Source source = Source::kKey;
  Slot slot = 0;
  size_t distance = 0;  // its place in Match::distances
  std::string hash_field = {};
  json::Path path = {};
  const Field* field = nullptr;  // if the index has one of that name, or tags at that path
  bool is_sortable = false;      // Redis takes such a field from the index, and not from the key
  bool is_named = false;         // by LOAD
  bool is_used_by_step = false;  // and not only shown
  bool shows_all = false;        // all matches of the path, as from dialect 3 on
};

struct ApplyStep {
  Expression expression;
  Slot slot = 0;
};

struct FilterStep {
  Expression condition;
};

struct SortKey {
  Slot slot = 0;
  bool descending = false;
};

// SORTBY and LIMIT. Without keys it keeps the order of the rows.
struct PageStep {
  [[nodiscard]] bool sees_all_rows() const { return !keys.empty() || count == 0 || counts_all; }

  std::vector<SortKey> keys;
  uint64_t offset = 0;
  uint64_t count = 0;       // 0: it only counts the rows
  bool counts_all = false;  // also those after its page
};

struct Reducer {
  enum class Kind : uint8_t {
    kCount,
    kCountDistinct,
    kSum,
    kAverage,
    kMin,
    kMax,
    kDeviation,
    kQuantile,
    kToList,
    kFirstValue,
    kSample,
  };

  Kind kind = Kind::kCount;
  std::optional<Slot> input = {};
  std::optional<SortKey> by = {};  // of FIRST_VALUE
  double quantile = 0;
  size_t sample_size = 0;
};

// Its rows begin with the keys, followed by the results of the reducers.
struct GroupStep {
  // A shard's groups have the state of each reducer in the place of its result (reduction.h). The
  // asked leader joins those with equal keys.
  enum class Share : uint8_t { kWhole, kOfShard, kJoining };

  std::vector<Slot> keys;
  std::vector<Reducer> reducers;
  size_t row_size = 0;  // includes the slots that later steps fill
  Share share = Share::kWhole;
};

using Step = std::variant<ApplyStep, FilterStep, PageStep, GroupStep>;

// A property of the rows in the reply.
struct Column {
  std::string name;
  Slot slot = 0;
};

struct Steps {
  // All that any step reads of a key, because a match cannot be read again later.
  std::vector<Load> loads;
  size_t row_size = 0;  // up to the first GROUPBY
  std::vector<Step> in_order;
  std::vector<Column> columns;
  std::optional<Slot> whole_hash;  // of LOAD *; replied after the columns, which hide its fields
};

}  // namespace kvorum::search::aggregate
