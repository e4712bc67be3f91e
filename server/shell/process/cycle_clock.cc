#include "server/shell/process/cycle_clock.h"

namespace kvorum::server {

namespace {

// So long that it hardly matters if the thread was interrupted between its two readings.
constexpr int64_t kCycleRateNs = 500'000'000;
// Derived time is a little slow, so that the next real reading does not step back.
constexpr double kCycleRateMargin = 0.99;

}  // namespace

void CycleClock::note(Reading reading) {
  last_ = reading;
  const int64_t passed_ns = reading.ns - rate_since_.ns;
  if (rate_since_.cycles != 0 && passed_ns < kCycleRateNs) return;
  span_cycles_ = 0;
  if (rate_since_.cycles != 0 && reading.cycles > rate_since_.cycles) {
    const double ns_per_cycle =
        static_cast<double>(passed_ns) / static_cast<double>(reading.cycles - rate_since_.cycles);
    if (ns_per_cycle < kSpanNs) {
      span_cycles_ = static_cast<uint64_t>(kSpanNs / ns_per_cycle);
      ns_per_cycle_ = static_cast<uint64_t>(ns_per_cycle * kCycleRateMargin * (1 << kFractionBits));
    }
  }
  rate_since_ = reading;
}

}  // namespace kvorum::server
