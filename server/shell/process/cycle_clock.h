// A cheaper way to read a clock many times in a row: for some microseconds after a real reading,
// the time is derived from the processor's cycle counter. A counter that jumps, stands still or
// changes its rate makes no larger error than that span. One thread at a time.
#pragma once

#include <cstdint>

namespace kvorum::server {

// The processor's counter; 0 where there is none.
inline uint64_t read_cycles() {
#ifdef __x86_64__
  return __builtin_ia32_rdtsc();
#else
  return 0;
#endif
}

class CycleClock {
 public:
  static constexpr int64_t kSpanNs = 32'000;

  // `read_ns` reads the real clock.
  template <class Read>
  int64_t now_ns(uint64_t cycles, const Read& read_ns) {
    const uint64_t passed = cycles - last_.cycles;
    // `passed` is 0 if there is no counter, and huge if it went back.
    if (passed != 0 && passed < span_cycles_) {
      return last_.ns + static_cast<int64_t>(passed * ns_per_cycle_ >> kFractionBits);
    }
    note({cycles, read_ns()});
    return last_.ns;
  }

 private:
  static constexpr int kFractionBits = 20;
  struct Reading {
    uint64_t cycles = 0;
    int64_t ns = 0;
  };
  void note(Reading reading);

  Reading last_;
  Reading rate_since_;         // the rate is measured from this reading on
  uint64_t ns_per_cycle_ = 0;  // with kFractionBits
  uint64_t span_cycles_ = 0;   // 0: the rate is not known
};

}  // namespace kvorum::server
