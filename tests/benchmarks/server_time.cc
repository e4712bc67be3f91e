#include "tests/benchmarks/server_time.h"

#include <ctime>
#include <fstream>
#include <string>

#include "tests/benchmarks/connection.h"

namespace kvorum::load {

ServerTime server_time(uint64_t pid) {
  const std::string number = std::to_string(pid);
  const std::string path = "/proc/" + number + "/task/" + number + "/schedstat";
  ServerTime used;
  if (!(std::ifstream(path) >> used.main_thread_ns)) fail("cannot read " + path);
  clockid_t clock{};
  timespec time{};
  if (clock_getcpuclockid(static_cast<pid_t>(pid), &clock) != 0 ||
      clock_gettime(clock, &time) != 0) {
    fail("cannot read the processor time of process " + number);
  }
  used.process_ns = int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
  return used;
}

}  // namespace kvorum::load
