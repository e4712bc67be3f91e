// Phrases, slop, and the distances that some scorers use. Postings have no positions: the extract
// of each document that has all the words is read. Belongs to the node's loop.
#pragma once

#include <bitset>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "storage/search/matcher.h"

namespace kvorum::search {

// Finds the words of a query's parts in documents. As for a matcher, the documents must not have
// changed since the parts were made.
class WordPositions {
 public:
  using Position = int64_t;
  // For each part, where it finds its words; rising, and not empty.
  using Lists = absl::InlinedVector<std::span<const Position>, 8>;

  WordPositions(std::span<const Matcher* const> parts, QueryContext& context);

  // Keeps the documents whose words satisfy SLOP and INORDER.
  void keep_near(DocumentPage& documents, Nearness nearness);
  // How far apart the document has the words; at least 1. It is the root of the summed squares of
  // the least distance from each part to the next, rounded down. Parts that it lacks are passed
  // over.
  [[nodiscard]] double distance_in(DocumentNumber document);

 private:
  struct Wanted {
    WordInFields word;
    uint32_t part = 0;
  };

  // Valid until the next call.
  Lists find_in(DocumentNumber document, TermCell words);
  void add_position(DocumentNumber document, TermNumber term, TextFields field, Position position);

  QueryContext& context_;
  std::vector<Wanted> wanted_;                    // by term
  std::bitset<1024> may_be_wanted_;               // by the last bits of a term's number
  TermNumber empty_term_;                         // of INDEXEMPTY. It takes no position.
  std::vector<std::vector<Position>> positions_;  // of each part
  // Two neighbours among the parts that have one word each. In a long text, looking for them is
  // much quicker than find_in().
  std::optional<std::pair<TermNumber, TermNumber>> pair_;
};

}  // namespace kvorum::search
