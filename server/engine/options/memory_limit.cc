#include "server/engine/options/memory_limit.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/options/byte_amount.h"
#include "server/engine/options/option_row.h"
#include "storage/archive/location.h"

namespace kvorum::server {
namespace {

using option_limits::kMiB;

// Memory that no option limits: the program, its threads, and the blocks of a snapshot and a dump.
constexpr int64_t kProcessBytes = 32 * kMiB;
// Both are largest while they list a week of objects.
constexpr int64_t kArchiveBytes = 64 * kMiB, kRcloneBytes = 160 * kMiB;
constexpr int64_t kLeastSharedBytes = 64 * kMiB;

struct MemoryShare {
  std::string_view option;
  int64_t per_mille;       // of the limit without the fixed part
  int64_t unit_bytes = 1;  // what one unit of the option takes
};

constexpr MemoryShare kMemoryShares[] = {
    // The data can be there twice: a snapshot keeps what writes replace until the disk has it, and
    // a follower that receives a snapshot keeps its old data until the end.
    {"maxmemory", 400},
    {"maxmemory-clients", 120},
    // Counted once, but held in the disk's queue and for the followers too.
    {"max-uncommitted-bytes", 20},
    {"backlog-size", 10},
    {"request-id-memory", 40},
    {"region-history-memory", 20},
    {"script-memory-limit", 80},
    {"script-cache-size", 10},
    {"tracking-table-max-keys", 40, 256},
    // One command may exceed maxmemory, on all nodes and at each replay of the log.
    {"max-bulk-bytes", 80},
    {"max-record-bytes", 80},
    {"max-reply-bytes", 120},
};

int64_t fixed_memory_bytes(const Options& options) {
  if (options.archive.empty()) return kProcessBytes;
  const bool remote = storage::parse_archive_location(options.archive)->remote;
  return kProcessBytes + kArchiveBytes + (remote ? kRcloneBytes : 0);
}

absl::Status bad_memory_limit(const OptionTable& options, std::string_view why) {
  return absl::InvalidArgumentError(base::concat(
      options.origin(*OptionTable::find("memory-limit")), ": memory-limit ",
      bytes_text(static_cast<int64_t>(options.values().memory_limit)), " is too small: ", why));
}

}  // namespace

absl::Status apply_memory_limit(OptionTable& options) {
  const auto limit = static_cast<int64_t>(options.values().memory_limit);
  if (limit == 0) return absl::OkStatus();
  const int64_t fixed = fixed_memory_bytes(options.values());
  if (limit < fixed + kLeastSharedBytes) {
    return bad_memory_limit(options, base::concat("a node with these options needs at least ",
                                                  bytes_text(fixed + kLeastSharedBytes)));
  }
  if (static_cast<int64_t>(options.values().maxmemory) > limit - fixed) {
    return bad_memory_limit(
        options, base::concat("a node needs ", bytes_text(fixed), " beside its maxmemory"));
  }
  for (const MemoryShare& share : kMemoryShares) {
    const Option& option = *OptionTable::find(share.option);
    const int64_t mebibytes = (limit - fixed) / 1000 * share.per_mille / kMiB;
    const int64_t value = std::max(mebibytes, int64_t{1}) * kMiB / share.unit_bytes;
    // A large container is no reason for larger buffers. 0 means no limit.
    const int64_t usual = *base::parse_integer<int64_t>(OptionTable::default_value(option));
    if (usual != 0 && usual <= value) continue;
    const std::string text = std::to_string(value);
    if (!options.has_origin(option)) CHECK(options.set(option, text).ok()) << option.name;
    // Set as a default, because an edited value would apply to all nodes at once.
    options.set_own_default(option, text);
  }
  return absl::OkStatus();
}

HeapMarks heap_marks(const Options& options) {
  const uint64_t shared = options.memory_limit - static_cast<uint64_t>(fixed_memory_bytes(options));
  return {.tight_bytes = shared / 100 * 80, .full_bytes = shared / 100 * 90};
}

// What is freed in this time is a small part of the limit, even at 500 MB/s.
std::optional<int64_t> allocator_delay_ms(const Options& options) {
  constexpr int64_t kUsualMs = 10'000;
  const int64_t delay_ms = static_cast<int64_t>(options.memory_limit) / kMiB / 4;
  if (options.memory_limit == 0 || delay_ms >= kUsualMs) return std::nullopt;
  return delay_ms;
}

}  // namespace kvorum::server
