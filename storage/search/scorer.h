// The formulas of the scorers, with an index's sums of one moment. docs/reference/search.md has
// them in words. Belongs to the node's loop.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>

#include "storage/search/counts.h"
#include "storage/search/index.h"
#include "storage/search/page_scores.h"
#include "storage/search/scoring.h"

namespace kvorum::search {

class Scorer {
 public:
  // `counts`: null without shards.
  Scorer(Scoring scoring, const Index& index, Counts* counts = nullptr)
      : scoring_(scoring),
        documents_(index.documents()),
        count_(overall(counts, Counts::Of::kDocuments, index.shown_size())),
        mean_length_(overall(counts, Counts::Of::kLength, index.shown_length()) /
                     std::max(count_, 1.0)) {}

  [[nodiscard]] uint64_t documents() const { return static_cast<uint64_t>(count_); }
  // The factor of a word that so many documents have: its idf.
  [[nodiscard]] double rarity(uint64_t documents) const {
    const double having = std::min(static_cast<double>(documents), count_);
    if (is_okapi()) return std::log(1 + (count_ - having + 0.5) / (having + 0.5));
    return scoring_ == kDisMax ? 1 : std::logb(1 + (count_ + 1) / std::max(having, 1.0));
  }
  // Is multiplied by the rarity.
  [[nodiscard]] double of_word(DocumentNumber document, uint64_t frequency) const {
    constexpr double kK1 = 1.2, kB = 0.75;
    const auto times = static_cast<double>(frequency);
    if (scoring_ == kBm25) return times / (times + kK1 * (1 + mean_length_) / 2);
    if (!is_okapi()) return times;
    const double length =
        mean_length_ == 0 ? 1 : documents_.figures_of(document).length / mean_length_;
    return times * (kK1 + 1) / (times + kK1 * (1 - kB + kB * length));
  }
  // For the parts of a union, and the forms of a word.
  [[nodiscard]] Joining of_alternatives() const {
    return scoring_ == kDisMax ? Joining::kBest : Joining::kSum;
  }
  // `sum`: the score that the matchers have given.
  [[nodiscard]] double of_document(DocumentNumber number, double sum) const {
    const double score = by_formula(number, sum);
    return std::isnan(score) ? 0 : score;  // weights have overflowed
  }
  // That is then divided by the distance of the query's words (nearness.h), or by the best score.
  [[nodiscard]] bool divides_by_distance() const {
    return scoring_ == kBm25 || scoring_ == kTfIdf || scoring_ == kTfIdfDocNorm;
  }
  [[nodiscard]] bool divides_by_best() const { return scoring_ == kBm25StdNorm; }

 private:
  using enum Scoring;

  static double overall(Counts* counts, Counts::Of what, uint64_t own) {
    return static_cast<double>(counts == nullptr ? own : counts->overall(what, {}, own));
  }
  double by_formula(DocumentNumber number, double sum) const {
    const ScoreFigures document = documents_.figures_of(number);
    const auto per = [&](uint32_t words) { return words == 0 ? 0 : sum * document.score / words; };
    switch (scoring_) {
      case kBm25StdTanh:
        return std::tanh(sum * document.score / 4);
      case kTfIdf:
        return per(documents_[number].highest_frequency);
      case kTfIdfDocNorm:
        return per(document.length);
      case kDisMax:
        return sum;
      case kDocScore:
        return document.score;
      default:
        return sum * document.score;
    }
  }
  bool is_okapi() const {
    return scoring_ == kBm25Std || scoring_ == kBm25StdNorm || scoring_ == kBm25StdTanh;
  }

  const Scoring scoring_;
  const Documents& documents_;
  const double count_, mean_length_;
};

}  // namespace kvorum::search
