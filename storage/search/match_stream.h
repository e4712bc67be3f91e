// The matches of a query, one after the other, as they were when it began. Belongs to the node's
// loop.
#pragma once

#include <cstdint>
#include <span>

#include "storage/search/field_values.h"

namespace kvorum::search {

// The outcome of asking for the next item of a long job.
enum class Pull : uint8_t {
  kItem,
  kEnd,
  kPause,  // QueryBudget::must_pause(): nothing is lost, ask again later
};

struct Match {
  IndexedValue value;
  double score = 0;
  std::span<const double> distances;  // one for each of QueryRequest::distance_names; NaN: none
  uint64_t count = 1;                 // of the matches for which it stands (Selection::alike_in)
};

class MatchStream {
 public:
  virtual ~MatchStream() = default;

  // Goes to the next match.
  virtual Pull advance() = 0;
  // Valid until the next advance(), or a pause. REQUIRES: the last one gave kItem.
  [[nodiscard]] virtual Match match() = 0;
  // Of all matches. REQUIRES: advance() has given kItem or kEnd.
  [[nodiscard]] virtual uint64_t total() const = 0;
};

}  // namespace kvorum::search
