// Moves the process' memory into huge pages, on a thread of its own. With a large data set, a
// lookup otherwise waits for the page tables about as long as for the entry. Memory is never asked
// for as huge pages: a fault on one stalls the loop, and a page that is partly used wastes the
// rest.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string_view>
#include <thread>
#include <unordered_set>
#include <vector>

namespace kvorum::server {

inline constexpr uintptr_t kHugePageBytes = uintptr_t{2} << 20;

struct AddressRange {
  uintptr_t begin = 0, end = 0;
  bool operator==(const AddressRange&) const = default;
};

// The whole huge pages in the private, writable mappings without a file. `maps`: the text of
// /proc/self/maps.
std::vector<AddressRange> huge_page_candidates(std::string_view maps);

class HugePages {
 public:
  // Does nothing unless `wanted`, nor where the system has no huge pages or has set them to
  // `never`.
  explicit HugePages(bool wanted);
  ~HugePages();
  HugePages(const HugePages&) = delete;
  HugePages& operator=(const HugePages&) = delete;

 private:
  enum class Pass : uint8_t { kDone, kNoMemory, kEnd };

  void serve();
  Pass look_at_all(bool may_collapse);
  // False: the system has no huge page now.
  bool look_at(AddressRange range, bool may_collapse);
  // False: the thread has to end.
  bool rest(int64_t microseconds);

  int page_map_ = -1;
  std::unordered_set<uintptr_t> collapsed_;  // belongs to the thread
  std::mutex mutex_;
  std::condition_variable ended_;
  bool ending_ = false;  // guarded by mutex_
  std::thread thread_;
};

}  // namespace kvorum::server
