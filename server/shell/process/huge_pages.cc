#include "server/shell/process/huge_pages.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <ctime>
#include <fstream>
#include <sstream>
#include <string>

#include "base/sanitizers.h"

namespace kvorum::server {

namespace {

constexpr int kCollapse = 25;  // MADV_COLLAPSE, which the C library does not name yet
constexpr uintptr_t kSmallPageBytes = 4096;
constexpr size_t kPagesInHugePage = kHugePageBytes / kSmallPageBytes;
// A collapse allocates the small pages that are not resident, so at most this many may be missing.
constexpr ptrdiff_t kMaxMissingPages = 4;
// Each pass looks at all memory, so the time between two grows with that.
constexpr int64_t kBetweenPassesUs = 1'000'000;
constexpr int64_t kBetweenPassesUsPerPage = 200;
// After the system had no huge page. Looking for one costs it time.
constexpr int64_t kHugePageRetryUs = 60'000'000;
// So many pages are looked at in one step. Each request to collapse disturbs all processors.
constexpr uintptr_t kStepBytes = 32 * kHugePageBytes;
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
         sysconf(_SC_PAGESIZE) == kSmallPageBytes && madvise(nullptr, 0, kCollapse) == 0;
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
void touch_next_huge_page() {
  constexpr size_t kBytes = 2 * kHugePageBytes;
  void* mapping = mmap(nullptr, kBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (mapping == MAP_FAILED) return;
  void* page = as_pointer(next_huge_page(reinterpret_cast<uintptr_t>(mapping)));
  if (madvise(page, kHugePageBytes, MADV_HUGEPAGE) == 0) *static_cast<volatile char*>(page) = 1;
  munmap(mapping, kBytes);
}

struct MemoryUse {
  int64_t faults = 0;
  int64_t resident_pages = 0;

  // By so much that a huge page may have been filled or freed.
  bool differs_from(const MemoryUse& before) const {
    const int64_t pages = faults - before.faults + std::abs(resident_pages - before.resident_pages);
    return pages >= static_cast<int64_t>(kPagesInHugePage);
  }
};

MemoryUse memory_use() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  MemoryUse use = {.faults = usage.ru_minflt};
  int64_t mapped_pages = 0;
  std::ifstream("/proc/self/statm") >> mapped_pages >> use.resident_pages;
  return use;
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

HugePages::HugePages(bool wanted) {
  if (base::kAddressSanitizer || base::kThreadSanitizer) return;  // they map terabytes
  if (!wanted || !system_has_huge_pages()) return;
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
  MemoryUse seen;
  int64_t retry_in_us = 0;
  bool all_done = true;
  for (int64_t rest_us = kBetweenPassesUs; rest(rest_us);) {
    retry_in_us = std::max<int64_t>(retry_in_us - rest_us, 0);
    const MemoryUse use = memory_use();
    if (!use.differs_from(seen) && (all_done || retry_in_us > 0)) continue;
    seen = use;
    const Pass pass = look_at_all(/*may_collapse=*/retry_in_us == 0);
    if (pass == Pass::kEnd) return;
    if (pass == Pass::kNoMemory) retry_in_us = kHugePageRetryUs;
    all_done = retry_in_us == 0;
    rest_us = kBetweenPassesUs + kBetweenPassesUsPerPage * std::ssize(collapsed_);
  }
}

// Other threads map and free memory meanwhile. That is safe: no advice here changes contents.
HugePages::Pass HugePages::look_at_all(bool may_collapse) {
  Pass pass = Pass::kDone;
  int64_t rested_us = thread_time_us();
  for (const AddressRange& range : huge_page_candidates(text_of_file("/proc/self/maps"))) {
    for (uintptr_t address = range.begin; address < range.end;) {
      // Pages that were collapsed before seldom need any work, so they go together.
      AddressRange step = {address, address + kHugePageBytes};
      while (collapsed_.contains(address) && collapsed_.contains(step.end) &&
             step.end < std::min(range.end, address + kStepBytes)) {
        step.end += kHugePageBytes;
      }
      if (!look_at(step, may_collapse && pass == Pass::kDone)) pass = Pass::kNoMemory;
      address = step.end;
      const int64_t worked_us = thread_time_us() - rested_us;
      if (worked_us < kHugePageWorkUs) continue;
      if (!rest(std::max(kHugePageRestUs, worked_us))) return Pass::kEnd;
      rested_us = thread_time_us();
    }
  }
  return pass;
}

// When the allocator frees a part of a huge page, the system takes that part back only if memory
// runs out, and counts it nowhere until then. So such a page is split, which MADV_COLD does. Or it
// is collapsed anew, if the part is in use again.
bool HugePages::look_at(AddressRange range, bool may_collapse) {
  bool no_memory = false;
  uintptr_t used_from = range.begin;
  const auto collapse_up_to = [&](uintptr_t end) {
    if (used_from == end || !may_collapse || no_memory) return;
    if (collapsed_.insert(used_from).second) touch_next_huge_page();
    no_memory = madvise(as_pointer(used_from), end - used_from, kCollapse) != 0 &&
                (errno == ENOMEM || errno == EBUSY);  // in the system, or in the control group
  };
  for (uintptr_t page = range.begin; page < range.end; page += kHugePageBytes) {
    if (is_nearly_all_used(page_map_, page)) continue;
    if (collapsed_.erase(page) != 0) madvise(as_pointer(page), kHugePageBytes, MADV_COLD);
    collapse_up_to(page);
    used_from = page + kHugePageBytes;
  }
  collapse_up_to(range.end);
  return !no_memory;
}

}  // namespace kvorum::server
