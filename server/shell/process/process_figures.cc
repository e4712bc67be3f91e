#include "server/shell/process/process_figures.h"

#include <jemalloc/jemalloc.h>
#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <cstdio>

#include "base/text.h"

// Missing where a sanitizer replaces the allocator.
#pragma weak mallctl
#pragma weak malloc_stats_print

namespace kvorum::server {

namespace {

// jemalloc updates its figures when its epoch is written.
void refresh_allocator_figures() {
  if (mallctl == nullptr) return;
  uint64_t epoch = 1;
  size_t size = sizeof(epoch);
  mallctl("epoch", &epoch, &size, &epoch, size);
}

uint64_t allocator_figure(const char* name) {
  if (mallctl == nullptr) return 0;
  size_t value = 0;
  size_t size = sizeof(value);
  return mallctl(name, &value, &size, nullptr, 0) == 0 ? value : 0;
}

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
  refresh_allocator_figures();
  figures.allocated_bytes = allocator_figure("stats.allocated");
  figures.allocator_active_bytes = allocator_figure("stats.active");
  figures.allocator_resident_bytes = allocator_figure("stats.resident");
  figures.resident_bytes = resident_bytes();
  figures.allocator_muzzy_bytes =
      allocator_figure(base::concat("stats.arenas.", MALLCTL_ARENAS_ALL, ".pmuzzy").c_str()) *
      allocator_figure("arenas.page");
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
  figures.allocator = base::concat("jemalloc-", JEMALLOC_VERSION_MAJOR, ".", JEMALLOC_VERSION_MINOR,
                                   ".", JEMALLOC_VERSION_BUGFIX);
  figures.compiler = __VERSION__;
  return figures;
}

void purge_allocator() {
  if (mallctl == nullptr) return;
  mallctl("thread.tcache.flush", nullptr, nullptr, nullptr, 0);
  mallctl(base::concat("arena.", MALLCTL_ARENAS_ALL, ".purge").c_str(), nullptr, nullptr, nullptr,
          0);
}

void set_allocator_delay(int64_t delay_ms) {
  if (mallctl == nullptr) return;
  ssize_t value = delay_ms;
  // The first is for arenas that are yet to be made.
  for (const char* name : {"arenas.dirty_decay_ms", "arena.0.dirty_decay_ms"}) {
    mallctl(name, nullptr, nullptr, &value, sizeof(value));
  }
}

std::string read_allocator_report() {
  if (malloc_stats_print == nullptr) return "Stats not supported for the current allocator";
  std::string report;
  const auto append = [](void* out, const char* text) { *static_cast<std::string*>(out) += text; };
  malloc_stats_print(append, &report, nullptr);
  return report;
}

}  // namespace kvorum::server
