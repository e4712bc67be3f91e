#include "server/shell/process/jemalloc.h"

#include <jemalloc/jemalloc.h>

#include <array>
#include <chrono>
#include <cstdlib>
#include <string>
#include <thread>

#include "base/text.h"
#include "server/engine/host/allocator.h"

// Missing where a sanitizer replaces the allocator.
#pragma weak mallctl
#pragma weak malloc_stats_print
#pragma weak mallctlbymib
#pragma weak mallctlnametomib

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

// Stands still in a jemalloc without statistics.
const uint64_t* thread_counter(const char* name) {
  static constexpr uint64_t kNone = 0;
  const uint64_t* counter = &kNone;
  size_t size = sizeof(counter);
  mallctl(name, static_cast<void*>(&counter), &size, nullptr, 0);
  return counter;
}

// The answer to experimental.utilization.query. A *slab* is a run of pages with blocks of one size,
// and a *bin* is all slabs of that size. A block of 16 KiB or more counts as a full slab.
struct SlabUse {
  uintptr_t next_slab;  // where the next block of this size will come from
  size_t free_blocks, blocks, bytes;
  size_t free_blocks_in_bin, blocks_in_bin;
};

class Jemalloc final : public Allocator {
 public:
  Jemalloc() {
    // Before 5.3 the query may read through a null pointer, when a bin has no current slab.
    if (JEMALLOC_VERSION_MAJOR * 100 + JEMALLOC_VERSION_MINOR < 503) return;
    size_t length = query_.size();
    has_query_ = mallctlnametomib("experimental.utilization.query", query_.data(), &length) == 0;
  }

  HeapUse use() override {
    const auto now = std::chrono::steady_clock::now();
    const int64_t taken = taken_bytes();
    if (now - measured_ >= std::chrono::milliseconds(5) || std::abs(taken - taken_) >= 1 << 20) {
      measured_ = now;
      taken_ = taken;
      refresh_allocator_figures();
      use_ = {allocator_figure("stats.allocated"), allocator_figure("stats.active")};
    }
    return use_;
  }

  int64_t taken_bytes() override {
    thread_local const uint64_t* allocated = thread_counter("thread.allocatedp");
    thread_local const uint64_t* freed = thread_counter("thread.deallocatedp");
    return static_cast<int64_t>(*allocated - *freed);
  }

  // jemalloc fills its oldest slab first. So a block never moves back, and moving comes to an end.
  bool worth_moving(const void* block) override {
    SlabUse slab{};
    size_t size = sizeof(slab);
    if (!has_query_ ||
        mallctlbymib(query_.data(), query_.size(), &slab, &size, &block, sizeof(block)) != 0) {
      return false;
    }
    const bool is_being_filled = reinterpret_cast<uintptr_t>(block) - slab.next_slab < slab.bytes;
    const bool bin_is_dense =
        slab.free_blocks_in_bin < slab.blocks || slab.free_blocks_in_bin < slab.blocks_in_bin / 64;
    if (slab.free_blocks == 0 || is_being_filled || bin_is_dense) return false;
    // The fuller slabs stay, and take the blocks of the others.
    return 4 * slab.free_blocks >= slab.blocks ||
           slab.free_blocks * slab.blocks_in_bin >= slab.free_blocks_in_bin * slab.blocks;
  }

  void bypass_cache(bool bypass) override {
    bool enabled = !bypass && had_cache_;
    size_t size = sizeof(had_cache_);
    mallctl("thread.tcache.enabled", &had_cache_, &size, &enabled, sizeof(enabled));
  }

 private:
  std::array<size_t, 3> query_{};
  bool has_query_ = false;
  bool had_cache_ = true;  // before the last call of bypass_cache()
  HeapUse use_;
  int64_t taken_ = 0;  // when use_ was measured
  std::chrono::steady_clock::time_point measured_;
};

}  // namespace

Allocator* process_allocator() {
  if (mallctl == nullptr) return nullptr;
  static Jemalloc allocator;
  return &allocator;
}

void add_allocator_figures(ProcessFigures& figures) {
  refresh_allocator_figures();
  figures.allocated_bytes = allocator_figure("stats.allocated");
  figures.allocator_active_bytes = allocator_figure("stats.active");
  figures.allocator_resident_bytes = allocator_figure("stats.resident");
  figures.allocator_muzzy_bytes =
      allocator_figure(base::concat("stats.arenas.", MALLCTL_ARENAS_ALL, ".pmuzzy").c_str()) *
      allocator_figure("arenas.page");
  figures.allocator = base::concat("jemalloc-", JEMALLOC_VERSION_MAJOR, ".", JEMALLOC_VERSION_MINOR,
                                   ".", JEMALLOC_VERSION_BUGFIX);
}

void use_arena_of_loop() {
  unsigned first = 0;
  if (mallctl != nullptr) mallctl("thread.arena", nullptr, nullptr, &first, sizeof(first));
}

void purge_allocator(bool may_wait) {
  if (mallctl == nullptr) return;
  mallctl("thread.tcache.flush", nullptr, nullptr, nullptr, 0);
  // jemalloc skips an arena without a word while its own thread purges some pages of it.
  constexpr uint64_t kFewBytes = 8 << 20;
  const std::string purge = base::concat("arena.", MALLCTL_ARENAS_ALL, ".purge");
  const std::string dirty = base::concat("stats.arenas.", MALLCTL_ARENAS_ALL, ".pdirty");
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  while (std::chrono::steady_clock::now() < end) {
    mallctl(purge.c_str(), nullptr, nullptr, nullptr, 0);
    if (!may_wait) return;
    refresh_allocator_figures();
    if (allocator_figure(dirty.c_str()) * allocator_figure("arenas.page") < kFewBytes) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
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
