// A large value that consists of rows: a collection or a stream. The keyspace changes all of them
// in the same way, by bytes that only the type reads. Thread: as LargeValue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/long_work.h"
#include "storage/disk/byte_order.h"
#include "storage/values/large_value.h"

namespace kvorum::storage {

class CompoundValue : public LargeValue {
 public:
  // Appends to `undo`, unless null, what takes the change back. REQUIRES: !shared(), is_change().
  virtual void change(std::string_view change, std::string* undo) = 0;

  // REQUIRES: `steps` are what change() appended, and nothing has changed since.
  void undo(std::string_view steps) {
    for (base::LongLoop loop; !steps.empty();) {
      steps.remove_suffix(sizeof(uint32_t));
      const auto length = load_little_endian<uint32_t>(steps.data() + steps.size());
      change(steps.substr(steps.size() - length), nullptr);
      steps.remove_suffix(length);
      loop.step_over(length);
    }
  }

 protected:
  // Each step of an undo is a change. They are played backwards, so its length comes behind it.
  static void end_step(size_t begin, std::string& undo) {
    char length[sizeof(uint32_t)];
    store_little_endian(length, static_cast<uint32_t>(undo.size() - begin));
    undo.append(length, sizeof(length));
  }
};

}  // namespace kvorum::storage
