// Keeps the heap below HeapMarks::full_bytes by giving up what can go. It goes by the allocator's
// own figures, so everything counts, until it is really freed. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "server/engine/host/host.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

class HeapRoom {
 public:
  // In the order in which they go. Clients go last, and only between commands (ClientEviction).
  struct Spare {
    std::function<void()> free_idle_buffers;
    // Frees one that has been idle for so long. False: there is none.
    std::function<bool(int64_t idle_us)> free_cursor;
  };

  HeapRoom(Host& host, const Options& options, Spare spare)
      : host_(host), options_(options), spare_(std::move(spare)) {}

  // All but has_grown_tight() take a while, and REQUIRE: there is a memory-limit.

  // Whether the heap may grow by so much, up to `extra_bytes` above HeapMarks::full_bytes.
  [[nodiscard]] bool has(uint64_t bytes, uint64_t extra_bytes = 0) const;
  // The same, after giving up as much as that takes.
  bool make(uint64_t bytes, uint64_t extra_bytes = 0) { return make(bytes, extra_bytes, 0); }
  // The same for a search. It spares the cursors that are in use, or readers would end each other.
  [[nodiscard]] bool make_for_search(uint64_t bytes) { return make(bytes, 0, 1'000'000); }

  // True, once for each notable growth, if the heap is above HeapMarks::tight_bytes.
  [[nodiscard]] bool has_grown_tight();

 private:
  bool make(uint64_t bytes, uint64_t extra_bytes, int64_t least_idle_us);

  Host& host_;
  const Options& options_;
  const Spare spare_;
  int64_t least_taken_bytes_ = 0;  // Allocator::taken_bytes(), since the heap was last looked at
};

}  // namespace kvorum::server
