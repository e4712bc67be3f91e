// The matcher of words, tags and missing fields, and the scores that words give. Belongs to the
// node's loop.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <memory>

#include "storage/search/matcher.h"

namespace kvorum::search {

// Okapi BM25, with the constants of Redis's scorer BM25STD, and the index's sums of this moment.
class Bm25 {
 public:
  explicit Bm25(const Index& index)
      : documents_(index.documents()),
        count_(static_cast<double>(index.size())),
        mean_length_(static_cast<double>(index.total_length()) / std::max(count_, 1.0)) {}

  // Of a word that so many documents have.
  [[nodiscard]] double idf(uint64_t documents) const {
    const double having = std::min(static_cast<double>(documents), count_);
    return std::log(1 + (count_ - having + 0.5) / (having + 0.5));
  }
  // Is multiplied by the idf.
  [[nodiscard]] double score(DocumentNumber document, uint64_t frequency) const {
    constexpr double kK1 = 1.2, kB = 0.75;
    const double length = mean_length_ == 0 ? 1 : documents_[document].words.all / mean_length_;
    const auto times = static_cast<double>(frequency);
    return times * (kK1 + 1) / (times + kK1 * (1 - kB + kB * length));
  }

 private:
  const Documents& documents_;
  const double count_, mean_length_;
};

[[nodiscard]] std::unique_ptr<Matcher> make_term_matcher(const Query& query, QueryContext& context);

}  // namespace kvorum::search
