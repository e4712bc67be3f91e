// The rows of [modules]: the options of search and Bloom filters, which Redis has in modules.
#include <cstdint>
#include <vector>

#include "server/engine/options/option_row.h"

namespace kvorum::server {

std::vector<OptionRow> module_rows() {
  using enum OptionType;
  using namespace option_limits;
  return {
      {{"modules", "search-default-dialect", "", kInteger, true, false, 1, 4, "",
        "Dialect of a query without DIALECT."},
       &Options::search_default_dialect},
      {{"modules", "search-default-scorer", "", kChoice, true, false, 0, 0,
        "BM25STD|BM25STD.NORM|BM25STD.TANH|BM25|TFIDF|TFIDF.DOCNORM|DISMAX|DOCSCORE",
        "Scorer of a query without SCORER."},
       &Options::search_default_scorer},
      {{"modules", "search-min-prefix", "", kInteger, true, false, 1, kNoLimit, "",
        "Fewest bytes of a prefix, suffix or infix in a query; a shorter one matches nothing."},
       &Options::search_min_prefix},
      {{"modules", "search-timeout", "", kInteger, true, false, 0, kNoLimit, "",
        "Milliseconds after which a query without TIMEOUT gets an error; 0: no limit."},
       &Options::search_timeout_ms},
      {{"modules", "bf-error-rate", "", kFraction, true, false, 0, 0, "",
        "Error rate of a Bloom filter that is created without one."},
       &Options::bf_error_rate},
      {{"modules", "bf-initial-size", "", kInteger, true, false, 1, kGiB, "",
        "Capacity of a Bloom filter that is created without one."},
       &Options::bf_initial_size},
      {{"modules", "bf-expansion-factor", "", kInteger, true, false, 0, 32'768, "",
        "Expansion of a Bloom filter that is created without one; 0: it does not grow."},
       &Options::bf_expansion_factor},
  };
}

}  // namespace kvorum::server
