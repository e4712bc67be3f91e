#include "server/engine/stats/statistics.h"

#include <algorithm>
#include <numeric>

#include "server/engine/stats/error_codes.h"

namespace kvorum::server {

void RateMeter::sample(int64_t now_us, uint64_t total) {
  if (last_us_ != 0 && now_us > last_us_) {
    const double elapsed_s = static_cast<double>(now_us - last_us_) / 1e6;
    rates_[next_] = static_cast<double>(total - std::min(total, last_total_)) / elapsed_s;
    next_ = (next_ + 1) % kSamples;
  }
  last_us_ = now_us;
  last_total_ = total;
}

double RateMeter::per_second() const {
  return std::accumulate(rates_.begin(), rates_.end(), 0.0) / kSamples;
}

void CommandStatistics::count_call(int64_t duration_us, bool failed) {
  ++calls;
  microseconds += static_cast<uint64_t>(duration_us);
  if (failed) ++failed_calls;
  latency.record(duration_us);
}

std::string_view Statistics::error_code(std::string_view reply) {
  return reply.substr(1, reply.find_first_of(" \r", 1) - 1);
}

void Statistics::count_error_code(std::string_view code, uint64_t times) {
  error_replies += times;
  const auto row = errors.find(code);
  if (row != errors.end()) {
    row->second += times;
  } else if ((errors.size() < kMaxErrorCodes && code.size() <= kMaxErrorCodeBytes) ||
             is_own_error_code(code)) {
    errors.emplace(std::string(code), times);
  }
}

void Statistics::reset() {
  // The rows of `commands` are pointed to by sessions: zero them, keep them.
  auto kept = std::move(commands);
  auto measurement = std::move(hot_keys);
  *this = Statistics();
  hot_keys = std::move(measurement);
  commands = std::move(kept);
  for (auto& [command, figures] : commands) figures = CommandStatistics();
}

}  // namespace kvorum::server
