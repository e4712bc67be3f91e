#include "tests/simulation/memory_limit.h"

#include <sys/resource.h>
#include <sys/time.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <tuple>
#include <utility>

#include "base/check.h"

namespace kvorum::simulation {

namespace {

std::atomic<const MemoryLimit*> limit_in_force = nullptr;

// 0 stops the timer.
void raise_sigprof_every(suseconds_t interval_us) {
  const timeval interval = {.tv_sec = 0, .tv_usec = interval_us};
  const itimerval timer = {.it_interval = interval, .it_value = interval};
  CHECK(::setitimer(ITIMER_PROF, &timer, nullptr) == 0);
}

}  // namespace

MemoryLimit::MemoryLimit(uint64_t limit_mib, std::string last_words)
    : limit_mib_(limit_mib), last_words_(std::move(last_words)) {
  CHECK(limit_in_force.exchange(this) == nullptr);
  std::ignore = std::signal(SIGPROF, [](int) {
    if (const MemoryLimit* limit = limit_in_force) limit->enforce();
  });
  raise_sigprof_every(10'000);
}

MemoryLimit::~MemoryLimit() {
  raise_sigprof_every(0);
  limit_in_force = nullptr;
  enforce();
}

// Runs in a signal handler, so it makes only system calls.
void MemoryLimit::enforce() const {
  if (peak_memory_mib() <= limit_mib_) return;
  std::ignore = ::write(STDERR_FILENO, last_words_.data(), last_words_.size());
  ::_exit(1);
}

uint64_t peak_memory_mib() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  return static_cast<uint64_t>(usage.ru_maxrss) / 1024;
}

}  // namespace kvorum::simulation
