// The ways to score a match that SCORER can name. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "base/text.h"

namespace kvorum::search {

enum class Scoring : uint8_t {
  kBm25Std,
  kBm25StdNorm,
  kBm25StdTanh,
  kBm25,
  kTfIdf,
  kTfIdfDocNorm,
  kDisMax,
  kDocScore,
};

inline constexpr std::pair<std::string_view, Scoring> kScorings[] = {
    {"BM25STD", Scoring::kBm25Std},
    {"BM25STD.NORM", Scoring::kBm25StdNorm},
    {"BM25STD.TANH", Scoring::kBm25StdTanh},
    {"BM25", Scoring::kBm25},
    {"TFIDF", Scoring::kTfIdf},
    {"TFIDF.DOCNORM", Scoring::kTfIdfDocNorm},
    {"DISMAX", Scoring::kDisMax},
    {"DOCSCORE", Scoring::kDocScore},
};

[[nodiscard]] inline std::optional<Scoring> find_scoring(std::string_view name) {
  for (const auto& [known, scoring] : kScorings) {
    if (base::equal_ignoring_case(known, name)) return scoring;
  }
  return std::nullopt;
}

}  // namespace kvorum::search
