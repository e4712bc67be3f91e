// Says in which blocks of a long object a name may be (index.h). Nothing is ever removed, so the
// caller looks at the text. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"

namespace kvorum::json {

class NameTable {
 public:
  // It has room for half as many names again.
  explicit NameTable(size_t names) : slots_(slots_for(names)) {}

  static size_t bytes_for(size_t names) { return slots_for(names) * sizeof(uint32_t); }
  size_t memory_bytes() const { return slots_.size() * sizeof(uint32_t); }

  // False if the table is full, or the block's id is too high.
  [[nodiscard]] bool add(std::string_view name, uint32_t block);
  // Calls `look` with each block that may have the name, until that returns true.
  bool search(std::string_view name, absl::FunctionRef<bool(uint32_t block)> look) const;

 private:
  struct Probe {
    size_t slot;
    uint32_t tag;  // not 0
  };

  static size_t slots_for(size_t names) { return names + names * 3 / 4 + 16; }
  Probe probe_for(std::string_view name) const;
  size_t after(size_t slot) const { return slot + 1 == slots_.size() ? 0 : slot + 1; }

  // Open addressing. A slot is 0, or has some bits of the name's hash above the block's id.
  std::vector<uint32_t> slots_;
  size_t used_ = 0;
};

}  // namespace kvorum::json
