// Many random numbers out of one seed, where a system call for each would be too slow: SplitMix64.
// Not for secrets.
#pragma once

#include <cstdint>

namespace kvorum::base {

class RandomNumbers {
 public:
  explicit RandomNumbers(uint64_t seed) : state_(seed) {}

  uint64_t below(uint64_t bound) {
    state_ += 0x9e3779b97f4a7c15;
    uint64_t bits = (state_ ^ state_ >> 30) * 0xbf58476d1ce4e5b9;
    bits = (bits ^ bits >> 27) * 0x94d049bb133111eb;
    bits ^= bits >> 31;
    __extension__ using Wide = unsigned __int128;
    return static_cast<uint64_t>((Wide{bits} * bound) >> 64);
  }

 private:
  uint64_t state_;
};

}  // namespace kvorum::base
