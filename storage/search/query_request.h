// The query of FT.SEARCH, FT.AGGREGATE or FT.HYBRID, with their common options. A request holds
// pointers into the definition. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/search/argument_reader.h"
#include "storage/search/definition.h"
#include "storage/search/limits.h"
#include "storage/search/query.h"
#include "storage/search/query_defaults.h"
#include "storage/search/token_reader.h"

namespace kvorum::search {

struct QueryRequest {
  Query query;
  std::shared_ptr<const VectorQuery> nearest;  // KNN, for which `query` is the filter
  // Those parts that give each match a distance as a further field, KNN first; and their names.
  std::vector<const VectorQuery*> distances;
  std::vector<std::string> distance_names;
  int dialect = 1;
  Scoring scoring = Scoring::kBm25Std;
  Language language = Language::kEnglish;  // of its words
  uint64_t timeout_ms = 0;                 // 0: none
};

// One item of RETURN or LOAD.
struct NamedField {
  std::string source;  // a field of the index or of the hash, or a path
  std::string name;    // in the reply
};

struct Limit {
  uint64_t offset = 0, count = 0;
};

class QueryRequestReader {
 public:
  // Takes the query from `in`, which also gets the errors of the options.
  QueryRequestReader(ArgumentReader& in, const Definition& definition,
                     const QueryDefaults& defaults)
      : in_(in), definition_(definition), text_(in.take("the query")) {
    options_.dialect = defaults.dialect;
    options_.shortest_affix = defaults.shortest_affix;
    options_.synonyms = defaults.synonyms;
    result_.language = definition.language;
    result_.scoring = defaults.scoring;
    result_.timeout_ms = defaults.timeout_ms;
  }

  // False if the next argument is no option of the query.
  bool read_option();
  // These read what follows the word of an option that each command uses in its own way.
  Limit take_limit(uint64_t most);
  std::vector<NamedField> take_fields(std::string_view option);
  // The field that an option names; null if there is none. Fails unless it has this type.
  const Field* field_of(std::string_view name, FieldType type);
  // Fails, with the reason why the next argument is no option.
  void refuse_option();
  // Call it after the last option. A match must also meet the `filters`.
  absl::StatusOr<QueryRequest> finish(std::vector<Query> filters = {}) {
    return request_for(text_, std::move(filters));
  }
  // As finish(), for any query of the command. All have the same options.
  absl::StatusOr<QueryRequest> request_for(std::string_view text, std::vector<Query> filters = {});
  // The value that PARAMS gives this name. Fails if there is none.
  std::string_view parameter(std::string_view name);

 private:
  void read_dialect();
  void read_scorer();
  void read_parameters();
  void add_distances(const Query& query);
  void add_distance(const VectorQuery& query);

  ArgumentReader& in_;
  const Definition& definition_;
  const std::string_view text_;
  QueryRequest result_;
  QueryOptions options_;
};

}  // namespace kvorum::search
