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
// Of the usable memory.
constexpr int64_t kFitsTwicePerMille = 400, kMostDataPerMille = 760;
constexpr int64_t kTightPerMille = 800, kFullPerMille = 900;  // see HeapMarks

struct MemoryShare {
  std::string_view option;
  int64_t per_mille;       // of the limit without the fixed part
  int64_t unit_bytes = 1;  // what one unit of the option takes
};

// Upper limits, not reservations: they are seldom reached together.
constexpr MemoryShare kMemoryShares[] = {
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
  if (options.archive.empty() || !options.role().holds_data)
    return kProcessBytes;  // it uploads nothing
  const bool remote = storage::parse_archive_location(options.archive)->remote;
  return kProcessBytes + kArchiveBytes + (remote ? kRcloneBytes : 0);
}

std::string too_small(const Options& options, std::string_view why) {
  return base::concat("memory-limit ", bytes_text(static_cast<int64_t>(options.memory_limit)),
                      " is too small: ", why);
}

int64_t share_of(int64_t bytes, int64_t per_mille) {
  return bytes / 1000 * per_mille / kMiB * kMiB;
}

void set_memory_default(OptionTable& options, const Option& option, const std::string& text) {
  if (!options.has_origin(option)) CHECK(options.set(option, text).ok()) << option.name;
  // Set as a default, because an edited value would apply to all nodes at once.
  options.set_own_default(option, text);
}

}  // namespace

std::string default_for_memory(const Option& option, uint64_t usable_bytes) {
  const MemoryShare& share = *std::ranges::find(kMemoryShares, option.name, &MemoryShare::option);
  const int64_t value =
      std::max(share_of(static_cast<int64_t>(usable_bytes), share.per_mille), kMiB) /
      share.unit_bytes;
  // A large container is no reason for larger buffers. 0 means no limit.
  const int64_t usual = *base::parse_integer<int64_t>(OptionTable::default_value(option));
  return std::to_string(usual == 0 ? value : std::min(usual, value));
}

absl::Status apply_memory_limit(OptionTable& options) {
  const Options& values = options.values();
  if (values.memory_limit == 0) return absl::OkStatus();
  const int64_t least = fixed_memory_bytes(values) + kLeastSharedBytes;
  const absl::Status status =
      static_cast<int64_t>(values.memory_limit) >= least
          ? check_maxmemory(values, values.maxmemory)
          : absl::InvalidArgumentError(
                too_small(values, "a node with these options needs at least " + bytes_text(least)));
  if (!status.ok()) {
    return absl::InvalidArgumentError(
        base::concat(options.origin(*OptionTable::find("memory-limit")), ": ", status.message()));
  }
  const uint64_t usable = usable_memory(values);
  if (values.role().holds_data) {
    set_memory_default(options, *OptionTable::find("maxmemory"),
                       std::to_string(fitting_maxmemory(usable)));
  }
  for (const MemoryShare& share : kMemoryShares) {
    const Option& option = *OptionTable::find(share.option);
    // A witness has no keys, and its clients' buffers must hold the longest value that it allows.
    const bool is_buffer = option.name == "maxmemory-clients" || option.name == "max-reply-bytes";
    const std::string value =
        default_for_memory(option, !values.role().holds_data && is_buffer ? 3 * usable : usable);
    if (value != OptionTable::default_value(option)) set_memory_default(options, option, value);
  }
  return absl::OkStatus();
}

uint64_t usable_memory(const Options& options) {
  if (options.memory_limit == 0) return 0;
  return options.memory_limit - static_cast<uint64_t>(fixed_memory_bytes(options));
}

bool exceeds_own_limit(const Options& options, uint64_t maxmemory) {
  return options.memory_limit != 0 && options.role().holds_data &&
         maxmemory > usable_memory(options);
}

uint64_t maxmemory_fitting_twice(uint64_t usable_bytes) {
  const auto usable = static_cast<int64_t>(std::min<uint64_t>(usable_bytes, INT64_MAX));
  return static_cast<uint64_t>(share_of(usable, kFitsTwicePerMille));
}

uint64_t fitting_maxmemory(uint64_t usable_bytes) {
  // Buffers fill as fast on a small node as on a large one, so their room has a fixed minimum.
  constexpr int64_t kLeastSlackBytes = 160 * kMiB;
  const auto usable = static_cast<int64_t>(std::min<uint64_t>(usable_bytes, INT64_MAX));
  const auto fits_twice = static_cast<int64_t>(maxmemory_fitting_twice(usable_bytes));
  return static_cast<uint64_t>(std::clamp(share_of(usable, kTightPerMille) - kLeastSlackBytes,
                                          fits_twice, share_of(usable, kMostDataPerMille)));
}

uint64_t least_usable_memory_for(uint64_t fitting_bytes) {
  return (fitting_bytes + kFitsTwicePerMille - 1) / kFitsTwicePerMille * 1000;
}

absl::Status check_maxmemory(const Options& options, uint64_t maxmemory) {
  if (exceeds_own_limit(options, maxmemory)) {
    return absl::InvalidArgumentError(
        too_small(options, base::concat("a node needs ", bytes_text(fixed_memory_bytes(options)),
                                        " beside its maxmemory")));
  }
  const MemberMemory& smallest = options.smallest_member;
  if (smallest.usable_bytes == 0 || maxmemory <= smallest.usable_bytes) return absl::OkStatus();
  return absl::InvalidArgumentError(
      base::concat("the memory-limit of node ", smallest.node.value(), " allows at most ",
                   bytes_text(static_cast<int64_t>(smallest.usable_bytes))));
}

HeapMarks heap_marks(uint64_t usable_bytes) {
  return {usable_bytes / 1000 * kTightPerMille, usable_bytes / 1000 * kFullPerMille};
}

// What is freed in this time is a small part of the limit, even at 500 MB/s.
std::optional<int64_t> allocator_delay_ms(const Options& options) {
  constexpr int64_t kUsualMs = 10'000;
  const int64_t delay_ms = static_cast<int64_t>(options.memory_limit) / kMiB / 4;
  if (options.memory_limit == 0 || delay_ms >= kUsualMs) return std::nullopt;
  return delay_ms;
}

}  // namespace kvorum::server
