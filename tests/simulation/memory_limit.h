// Ends a simulation that keeps allocating, before it takes the machine down.
#pragma once

#include <cstdint>
#include <string>

namespace kvorum::simulation {

// While it exists, a process whose resident memory has ever passed the limit prints `last_words`
// and exits with code 1. It looks every 10 ms of processor time, and when it is destroyed.
// A limit on address space would not do: the sanitizers reserve terabytes.
//
// REQUIRES: one at a time.
class MemoryLimit {
 public:
  MemoryLimit(uint64_t limit_mib, std::string last_words);
  ~MemoryLimit();
  MemoryLimit(const MemoryLimit&) = delete;
  MemoryLimit& operator=(const MemoryLimit&) = delete;

 private:
  void enforce() const;

  const uint64_t limit_mib_;
  const std::string last_words_;
};

// The most resident memory that this process has had.
uint64_t peak_memory_mib();

}  // namespace kvorum::simulation
