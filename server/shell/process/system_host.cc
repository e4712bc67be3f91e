#include "server/shell/process/system_host.h"

#include <poll.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "base/check.h"
#include "base/text.h"
#include "server/shell/logging/logging.h"
#include "server/shell/process/jemalloc.h"

namespace kvorum::server {

namespace {

int64_t read_clock_ns(clockid_t clock) {
  timespec now;
  clock_gettime(clock, &now);
  return int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
}

int64_t read_clock_us(clockid_t clock) { return read_clock_ns(clock) / 1000; }

}  // namespace

int64_t SystemHost::wall_us() { return read_clock_us(CLOCK_REALTIME); }

int64_t SystemHost::monotonic_us() { return read_clock_us(CLOCK_BOOTTIME); }

int64_t SystemHost::rough_monotonic_us() {
  return cycle_clock_.now_ns(read_cycles(), [] { return read_clock_ns(CLOCK_BOOTTIME); }) / 1000;
}

int64_t SystemHost::stopwatch_us() { return read_clock_us(CLOCK_MONOTONIC); }

std::string SystemHost::machine_name() {
  static const std::string kName = [] {
    std::array<char, 256> text{};
    return gethostname(text.data(), text.size() - 1) == 0 ? std::string(text.data()) : "";
  }();
  return kName;
}

uint64_t SystemHost::random() {
  uint64_t value = 0;
  CHECK_EQ(getrandom(&value, sizeof(value), 0), static_cast<ssize_t>(sizeof(value)));
  return value;
}

std::array<uint8_t, 16> SystemHost::kernel_boot() {
  using Id = std::array<uint8_t, 16>;
  std::ifstream file("/proc/sys/kernel/random/boot_id");
  std::string text;
  file >> text;
  std::erase(text, '-');
  return base::parse_hex<Id>(text).value_or(Id{});
}

uint64_t (*SystemHost::lane_clock_us())() {
  return [] { return static_cast<uint64_t>(read_clock_us(CLOCK_BOOTTIME)); };
}

void SystemHost::log(LogLevel level, std::string_view message) { write_log(level, message); }

Allocator* SystemHost::allocator() { return process_allocator(); }

void SystemHost::release_free_memory(bool may_wait) { purge_allocator(may_wait); }

std::string SystemHost::allocator_report() { return read_allocator_report(); }

bool terminal_closed() {
  std::array<pollfd, 3> standard = {
      {{STDIN_FILENO, 0, 0}, {STDOUT_FILENO, 0, 0}, {STDERR_FILENO, 0, 0}}};
  ::poll(standard.data(), standard.size(), 0);
  return std::any_of(standard.begin(), standard.end(), [](const pollfd& file) {
    struct stat status {};
    return (file.revents & POLLHUP) != 0 && ::fstat(file.fd, &status) == 0 &&
           S_ISCHR(status.st_mode);
  });
}

}  // namespace kvorum::server
