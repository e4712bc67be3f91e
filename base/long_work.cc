#include "base/long_work.h"

#include <sys/mman.h>

#include <algorithm>
#include <cstdint>
#include <utility>

namespace kvorum::base {
namespace {

constexpr size_t kRoomBehind = 4096;
// Below this it is not worth it: each such range is a mapping of its own to the system, which
// allows a process 65,530 of them.
constexpr size_t kPreparedBytes = size_t{16} << 20;
constexpr uintptr_t kPageBytes = 4096;

thread_local KeepAlive* current = nullptr;

}  // namespace

KeepAlive::KeepAlive(std::function<void()> beat)
    : beat_(std::move(beat)), before_(std::exchange(current, this)) {}

KeepAlive::~KeepAlive() { current = before_; }

void keep_alive() {
  KeepAlive* const owner = std::exchange(current, nullptr);
  if (owner == nullptr) return;
  owner->beat_();
  current = owner;
}

void prepare_long(char* memory, size_t bytes) {
  if (bytes < kPreparedBytes) return;
  const uintptr_t begin = reinterpret_cast<uintptr_t>(memory) & ~(kPageBytes - 1);
  const uintptr_t end = reinterpret_cast<uintptr_t>(memory) + bytes;
  // Advice: if the system has no such pages, nothing is lost but time.
  madvise(reinterpret_cast<void*>(begin), end - begin, MADV_HUGEPAGE);
}

void reserve_long(std::string& out, size_t more) {
  const size_t size = out.size() + more;
  if (size + kRoomBehind / 2 <= out.capacity()) return;
  std::string larger;
  larger.reserve(std::max(size, 2 * out.size()) + kRoomBehind);
  prepare_long(larger.data(), size);
  in_stretches(out, [&larger](std::string_view piece) { larger.append(piece); });
  out.swap(larger);
}

void append_long(std::string& out, std::string_view bytes) {
  const size_t before = out.size();
  if (before + bytes.size() <= kStretchBytes) {
    // append() leaves no room after a long piece, so the CRLF that follows would copy it again.
    if (bytes.size() >= 4 * kRoomBehind) reserve_long(out, bytes.size());
    out.append(bytes);
    return;
  }
  reserve_long(out, bytes.size());
  in_stretches(bytes, [&out](std::string_view piece) { out.append(piece); });
  if (bytes.size() <= kStretchBytes && before / kStretchBytes != out.size() / kStretchBytes) {
    keep_alive();
  }
}

}  // namespace kvorum::base
