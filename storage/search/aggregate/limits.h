// The limits of FT.AGGREGATE. docs/reference/aggregates.md lists them for users.
#pragma once

#include <cstddef>
#include <cstdint>

namespace kvorum::search {

// A row passes all steps without a pause, so these bound the time for one row.
inline constexpr size_t kMaxAggregateSteps = 256;
inline constexpr size_t kMaxProperties = 1024;       // of a row
inline constexpr size_t kMaxExpressionParts = 4096;  // operands and operators, of all steps
inline constexpr size_t kMaxExpressionDepth = 256;
inline constexpr size_t kMaxFormattedBytes = size_t{1} << 20;

inline constexpr size_t kMaxAggregateArgumentBytes = size_t{1} << 20;  // of all steps together
inline constexpr size_t kMaxSortKeys = 8;
inline constexpr size_t kMaxSampleSize = 1000;
inline constexpr size_t kMaxSplitParts = 1024;
inline constexpr size_t kMaxTimeFormatBytes = 1024;
inline constexpr uint64_t kMaxAggregateLimit = uint64_t{1} << 31;  // each number of LIMIT, and MAX
inline constexpr uint64_t kDefaultSortedRows = 10;

inline constexpr uint64_t kDefaultCursorCount = 1000;
inline constexpr uint64_t kMaxCursorIdleMs = 300'000;

}  // namespace kvorum::search
