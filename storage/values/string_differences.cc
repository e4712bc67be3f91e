#include "storage/values/string_differences.h"

#include <algorithm>
#include <cstring>

#include "base/long_work.h"

namespace kvorum::storage {

std::vector<Stretch> differences(std::string_view old, std::string_view value) {
  constexpr size_t kBlockBytes = 64, kSkippedBytes = 16 * kBlockBytes;
  const size_t common = std::min(old.size(), value.size());
  std::vector<Stretch> found;
  base::LongLoop loop;
  for (size_t begin = 0; begin < common; begin += kBlockBytes, loop.step()) {
    // Mostly few blocks differ, and one long comparison is quicker than many short ones.
    if (begin % kSkippedBytes == 0 &&
        old.substr(begin, kSkippedBytes) == value.substr(begin, kSkippedBytes)) {
      begin += kSkippedBytes - kBlockBytes;
      continue;
    }
    const size_t end = std::min(begin + kBlockBytes, common);
    if (std::memcmp(&old[begin], &value[begin], end - begin) == 0) continue;
    if (found.empty() || found.back().end != begin) found.push_back({begin, begin});
    found.back().end = end;
  }
  for (Stretch& stretch : found) {
    while (old[stretch.begin] == value[stretch.begin]) ++stretch.begin;
    while (old[stretch.end - 1] == value[stretch.end - 1]) --stretch.end;
  }
  if (old.size() != value.size()) found.push_back({common, value.size()});
  return found;
}

}  // namespace kvorum::storage
