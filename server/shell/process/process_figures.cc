#include "server/shell/process/process_figures.h"

#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <cstdio>

#include "base/text.h"
#include "server/shell/process/jemalloc.h"

namespace kvorum::server {

namespace {

uint64_t resident_bytes() {
  unsigned long long pages = 0, resident = 0;
  FILE* file = std::fopen("/proc/self/statm", "r");
  if (file == nullptr) return 0;
  if (std::fscanf(file, "%llu %llu", &pages, &resident) != 2) resident = 0;
  std::fclose(file);
  return resident * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
}

double seconds(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

std::string operating_system() {
  utsname name;
  if (uname(&name) != 0) return "unknown";
  return base::concat(name.sysname, " ", name.release, " ", name.machine);
}

}  // namespace

ProcessFigures read_process_figures() {
  ProcessFigures figures;
  add_allocator_figures(figures);
  figures.resident_bytes = resident_bytes();
  rusage self, children;
  // While another thread has the loop (log_lane.h), the main thread's last figures stand.
  static rusage thread;
  if (gettid() == getpid()) getrusage(RUSAGE_THREAD, &thread);
  getrusage(RUSAGE_SELF, &self);
  getrusage(RUSAGE_CHILDREN, &children);
  figures.peak_resident_bytes = static_cast<uint64_t>(self.ru_maxrss) * 1024;
  figures.cpu_user_seconds = seconds(self.ru_utime);
  figures.cpu_system_seconds = seconds(self.ru_stime);
  figures.cpu_user_loop_seconds = seconds(thread.ru_utime);
  figures.cpu_system_loop_seconds = seconds(thread.ru_stime);
  figures.cpu_user_children_seconds = seconds(children.ru_utime);
  figures.cpu_system_children_seconds = seconds(children.ru_stime);
  figures.total_system_bytes =
      static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES)) * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  figures.process_id = getpid();
  figures.operating_system = operating_system();
  figures.multiplexing_api = "epoll";
  figures.compiler = __VERSION__;
  return figures;
}

}  // namespace kvorum::server
