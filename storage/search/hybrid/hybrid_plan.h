// What an FT.HYBRID asks for. A plan owns its strings, and may point into the definition. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/search/aggregate/plan.h"
#include "storage/search/query_request.h"

namespace kvorum::search {

// docs/reference/hybrid.md lists them for users.
inline constexpr uint64_t kMaxHybridWindow = 100'000;  // also for K
inline constexpr uint64_t kMaxRankConstant = 100'000;

// How two rankings become one.
struct Fusion {
  enum class Method : uint8_t { kReciprocalRank, kLinear };

  Method method = Method::kReciprocalRank;
  uint64_t window = 20;  // the most matches of each search
  double rank_constant = 60;
  double text_weight = 0.3, vector_weight = 0.7;
};

enum class HybridScore : uint8_t { kText, kVector, kCombined };

struct HybridPlan {
  QueryRequest text;
  QueryRequest vector;  // its only distance is that of VSIM
  Fusion fusion;
  // The steps load the yielded scores as if they were distances. So the request of `rows` has no
  // query, but only the dialect, and a distance name for each of `yields`.
  std::vector<HybridScore> yields;
  AggregatePlan rows;
};

// `arguments`: all after the index.
absl::StatusOr<HybridPlan> parse_hybrid(Arguments arguments, const Definition& definition,
                                        const QueryDefaults& defaults = {});

}  // namespace kvorum::search
