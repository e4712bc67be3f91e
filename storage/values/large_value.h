// A value too large to lie in its entry. Shared by reference count: entries that were copied and a
// snapshot on its way to disk hold the same one, and whoever changes it clones a shared one first
// (copy on write).
//
// Thread: changed on the node's loop only, and only while not shared; any thread may read and
// release one that it holds a reference to.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "absl/functional/function_ref.h"

namespace kvorum::storage {

struct Relocation;

class LargeValue {
 public:
  struct Release {
    void operator()(LargeValue* value) const { value->release(); }
  };
  using Reference = std::unique_ptr<LargeValue, Release>;

  LargeValue(const LargeValue&) = delete;
  LargeValue& operator=(const LargeValue&) = delete;

  Reference share() {
    references_.fetch_add(1, std::memory_order_relaxed);
    return Reference(this);
  }
  [[nodiscard]] bool shared() const { return references_.load(std::memory_order_acquire) > 1; }
  [[nodiscard]] virtual Reference clone() const = 0;

  // What the digest covers: the contents, however they lie in memory.
  [[nodiscard]] virtual uint64_t hash() const = 0;
  // Bytes of a string, elements of a collection.
  [[nodiscard]] virtual uint64_t size() const = 0;
  [[nodiscard]] virtual size_t memory_bytes() const = 0;
  // The contents as snapshots have them, in one piece or several.
  [[nodiscard]] virtual uint64_t encoded_bytes() const = 0;
  virtual void visit_encoded(absl::FunctionRef<void(std::string_view)> visit) const = 0;

  // --- Defragmenting. Contents and memory_bytes() stay the same. REQUIRES: !shared().
  // The object that replaces this one, which may then only be released. Null: it stays.
  [[nodiscard]] virtual Reference relocate(Relocation& relocation) = 0;
  // Looks at a few of the blocks that it owns. Returns the cursor to go on from; 0 at the end. The
  // value may change between calls.
  virtual uint64_t relocate_parts(uint64_t cursor, Relocation& relocation) = 0;

 protected:
  LargeValue() = default;
  virtual ~LargeValue() = default;

 private:
  void release() {
    if (references_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete this;
  }

  std::atomic<uint32_t> references_{1};
};

}  // namespace kvorum::storage
