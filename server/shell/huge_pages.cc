#include "server/shell/huge_pages.h"

#include <fcntl.h>
#include <linux/mman.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <ctime>
#include <fstream>
#include <sstream>
#include <string>

namespace kvorum::server {

namespace {

constexpr uintptr_t kSmallPageBytes = 4096;
constexpr size_t kPagesInHugePage = kHugePageBytes / kSmallPageBytes;
// Pages that the process does not have are added by a collapse. So many may be.
constexpr ptrdiff_t kMaxMissingPages = 4;
// Between two passes. Each looks at all memory, so the time grows with that.
constexpr int64_t kHugePageLookUs = 1'000'000;
constexpr int64_t kHugePageLookUsPerPage = 200;
// After the system had no huge page. Looking for one costs it time.
constexpr int64_t kHugePageRetryUs = 60'000'000;
// While a page is collapsed, the loop cannot use it, nor get new memory near it. So after this much
// processor time the thread rests, and at least as long as it has worked.
constexpr int64_t kHugePageWorkUs = 250;
constexpr int64_t kHugePageRestUs = 2000;

std::string text_of_file(const char* path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

bool system_has_huge_pages() {
  const std::string mode = text_of_file("/sys/kernel/mm/transparent_hugepage/enabled");
  // An empty range tells whether the kernel knows the advice: since Linux 6.1.
  return !mode.empty() && mode.find("[never]") == std::string::npos &&
         sysconf(_SC_PAGESIZE) == kSmallPageBytes && madvise(nullptr, 0, MADV_COLLAPSE) == 0;
}

void* as_pointer(uintptr_t address) {
  return reinterpret_cast<void*>(address);  // NOLINT(performance-no-int-to-ptr): from the system
}

uintptr_t next_huge_page(uintptr_t address) {
  return (address + kHugePageBytes - 1) & ~(kHugePageBytes - 1);
}

// Not by mincore(): common filters of systemd units kill a process that calls it.
bool is_nearly_all_used(int page_map, uintptr_t address) {
  std::array<uint64_t, kPagesInHugePage> pages;
  const auto offset = static_cast<off_t>(address / kSmallPageBytes * sizeof(uint64_t));
  if (pread(page_map, pages.data(), sizeof(pages), offset) != sizeof(pages)) return false;
  constexpr uint64_t kPresent = uint64_t{1} << 63;
  return std::ranges::count_if(pages, [](uint64_t page) { return !(page & kPresent); }) <=
         kMaxMissingPages;
}

// Touches a huge page and frees it, so that the next collapse gets that one. A virtual machine may
// have to ask its host for the memory, which takes ten times as long as the collapse. Here the loop
// does not wait for that.
void warm_a_huge_page() {
  constexpr size_t kBytes = 2 * kHugePageBytes;
  void* mapping = mmap(nullptr, kBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (mapping == MAP_FAILED) return;
  void* page = as_pointer(next_huge_page(reinterpret_cast<uintptr_t>(mapping)));
  if (madvise(page, kHugePageBytes, MADV_HUGEPAGE) == 0) *static_cast<volatile char*>(page) = 1;
  munmap(mapping, kBytes);
}

int64_t page_faults() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return usage.ru_minflt;
}

int64_t thread_time_us() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return int64_t{time.tv_sec} * 1'000'000 + time.tv_nsec / 1000;
}

}  // namespace

std::vector<AddressRange> huge_page_candidates(std::string_view maps) {
  std::vector<AddressRange> ranges;
  std::istringstream lines{std::string(maps)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream fields(line);
    AddressRange range;
    char dash = 0;
    std::string rights, offset, device, inode, name;
    fields >> std::hex >> range.begin >> dash >> range.end >> rights >> offset >> device >> inode;
    if (!fields || rights != "rw-p" || inode != "0") continue;
    if (fields >> name && name == "[stack]") continue;
    range.begin = next_huge_page(range.begin);
    range.end &= ~(kHugePageBytes - 1);
    if (range.begin < range.end) ranges.push_back(range);
  }
  return ranges;
}

HugePages::HugePages() {
  if (!system_has_huge_pages()) return;
  page_map_ = ::open("/proc/self/pagemap", O_RDONLY | O_CLOEXEC);
  if (page_map_ < 0) return;
  thread_ = std::thread([this] { serve(); });
  pthread_setname_np(thread_.native_handle(), "kvorum-pages");
}

HugePages::~HugePages() {
  if (page_map_ < 0) return;
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  ended_.notify_one();
  thread_.join();
  ::close(page_map_);
}

bool HugePages::rest(int64_t microseconds) {
  std::unique_lock lock(mutex_);
  return !ended_.wait_for(lock, std::chrono::microseconds(microseconds),
                          [this] { return ending_; });
}

void HugePages::serve() {
  int64_t faults_seen = 0;
  for (int64_t rest_us = kHugePageLookUs; rest(rest_us);) {
    // Only a fault adds memory.
    const int64_t faults = page_faults();
    if (faults - faults_seen < static_cast<int64_t>(kPagesInHugePage)) continue;
    const Pass pass = collapse_all();
    if (pass == Pass::kEnd) return;
    if (pass == Pass::kDone) faults_seen = faults;
    rest_us = (pass == Pass::kDone ? kHugePageLookUs : kHugePageRetryUs) +
              kHugePageLookUsPerPage * std::ssize(collapsed_);
  }
}

// Also for a page that was collapsed before: the allocator may have freed a part of it since. If
// not, the call costs next to nothing.
bool HugePages::collapse(uintptr_t address) {
  if (collapsed_.insert(address).second) warm_a_huge_page();
  if (madvise(as_pointer(address), kHugePageBytes, MADV_COLLAPSE) == 0) return true;
  const bool no_memory = errno == ENOMEM || errno == EBUSY;  // in the system, or in the cgroup
  if (no_memory) collapsed_.erase(address);
  return !no_memory;
}

// Other threads map and free memory meanwhile. That is safe: a collapse changes no contents.
HugePages::Pass HugePages::collapse_all() {
  const std::vector<AddressRange> ranges = huge_page_candidates(text_of_file("/proc/self/maps"));
  int64_t rested_us = thread_time_us();
  for (const AddressRange& range : ranges) {
    for (uintptr_t address = range.begin; address < range.end; address += kHugePageBytes) {
      if (!is_nearly_all_used(page_map_, address)) {
        collapsed_.erase(address);
      } else if (!collapse(address)) {
        return Pass::kNoMemory;
      }
      const int64_t worked_us = thread_time_us() - rested_us;
      if (worked_us < kHugePageWorkUs) continue;
      if (!rest(std::max(kHugePageRestUs, worked_us))) return Pass::kEnd;
      rested_us = thread_time_us();
    }
  }
  return Pass::kDone;
}

}  // namespace kvorum::server
