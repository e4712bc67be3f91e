// Keeps a node alive to the others during long work. A leader that copies 512 MiB and sends no
// heartbeat meanwhile is silent for longer than an election takes. So the owner of a thread
// registers what has to go on (KeepAlive: it sends heartbeats), and loops over much data call
// keep_alive() for each MiB or each thousand elements. On threads without a KeepAlive it does
// nothing.
#pragma once

#include <cstddef>
#include <cstring>
#include <functional>
#include <string>
#include <string_view>

namespace kvorum::base {

// While this object lives, keep_alive() on its thread calls `beat`, but not from inside `beat`. The
// call comes in the middle of other work, so `beat` must not change anything that work uses.
class KeepAlive {
 public:
  explicit KeepAlive(std::function<void()> beat);
  ~KeepAlive();
  KeepAlive(const KeepAlive&) = delete;
  KeepAlive& operator=(const KeepAlive&) = delete;

 private:
  friend void keep_alive();
  const std::function<void()> beat_;
  KeepAlive* const before_;
};

// Costs little more than reading the clock.
void keep_alive();

// Calls keep_alive() once per 1024 steps of a loop, for elements too small to call it for each.
class LongLoop {
 public:
  // A step should take no more than a microsecond or so; count a longer one as several `elements`.
  void step(size_t elements = 1) {
    steps_ += elements;
    if (steps_ < 1024) return;
    steps_ = 0;
    keep_alive();
  }
  // A step that compares, hashes or copies an element of this size.
  void step_over(size_t bytes) { step(1 + bytes / 1024); }

 private:
  size_t steps_ = 0;
};

// --- The same for long byte strings. Short ones cost no more than without it.

// So much is copied or hashed within a millisecond, even into memory touched for the first time.
inline constexpr size_t kStretchBytes = size_t{1} << 20;

// Calls `visit` for the bytes, piece by piece, and keep_alive() in between.
template <class Visit>
void in_stretches(std::string_view bytes, const Visit& visit) {
  while (bytes.size() > kStretchBytes) {
    visit(bytes.substr(0, kStretchBytes));
    bytes.remove_prefix(kStretchBytes);
    keep_alive();
  }
  visit(bytes);
}

inline void copy_long(char* to, std::string_view bytes) {
  in_stretches(bytes, [&to](std::string_view piece) {
    if (!piece.empty()) std::memcpy(to, piece.data(), piece.size());
    to += piece.size();
  });
}

inline void fill_with_zeros(char* to, size_t bytes) {
  for (; bytes > kStretchBytes; bytes -= kStretchBytes) {
    std::memset(to, 0, kStretchBytes);
    to += kStretchBytes;
    keep_alive();
  }
  std::memset(to, 0, bytes);
}

// So many bytes from `memory` on are about to be filled. Where they are many, asks the system for
// large pages: it clears a page when that is first touched, and with small ones this takes several
// times as long as the copying.
void prepare_long(char* memory, size_t bytes);

// Makes room for `more` bytes and a few beyond, so that appending the end of a message or a frame
// does not copy everything again. A string that grows by itself is moved without keep_alive().
void reserve_long(std::string& out, size_t more);
// Like out.append(bytes), with keep_alive() for each MiB that `out` gains, in whatever pieces.
void append_long(std::string& out, std::string_view bytes);
[[nodiscard]] inline std::string copy_of_long(std::string_view bytes) {
  if (bytes.size() <= kStretchBytes) return std::string(bytes);
  std::string copy;
  append_long(copy, bytes);
  return copy;
}

}  // namespace kvorum::base
