// A large value that consists of rows, such as a collection or a stream. The keyspace changes all
// of them in the same way, by bytes that only the type reads. Thread: as LargeValue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/freed_pages.h"
#include "base/long_work.h"
#include "storage/disk/byte_order.h"
#include "storage/values/large_value.h"
#include "storage/values/row.h"

namespace kvorum::storage {

class CompoundValue : public LargeValue {
 public:
  static constexpr uint64_t kLongUndoBytes = 2 << 20;

  // Appends to `undo`, unless null, what takes the change back. REQUIRES: !shared(), is_change().
  virtual void change(std::string_view change, std::string* undo) = 0;
  // How many elements the change removes by ranges, without naming them. REQUIRES: is_change().
  [[nodiscard]] virtual uint64_t count_trimmed(std::string_view change) const = 0;
  // About how long the undo of a change gets by the rows that it names. 0 if that is not long, or
  // if the change cannot name enough rows of the average length. REQUIRES: is_change().
  [[nodiscard]] uint64_t long_undo_bytes(std::string_view change) const {
    const uint64_t all = encoded_bytes();
    if (all < kLongUndoBytes || all / (size() + 1) * change.size() < kLongUndoBytes) return 0;
    const uint64_t bytes = undo_bytes(change);
    return bytes < kLongUndoBytes ? 0 : bytes;
  }
  // Adds well-formed rows as a snapshot has them, after those that are there. REQUIRES: !shared().
  virtual void add_rows(std::string_view rows) = 0;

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
  static constexpr size_t kStepOverhead = 1 + sizeof(uint32_t);

  // Looks the rows up, for long_undo_bytes().
  [[nodiscard]] virtual uint64_t undo_bytes(std::string_view /*change*/) const { return 0; }

  // Each step of an undo is a change. They are played backwards, so its length comes behind it.
  static void end_step(size_t begin, std::string& undo) {
    append_little_endian(static_cast<uint32_t>(undo.size() - begin), undo);
    step_added(begin, undo);
  }
  // A whole step: one byte for its kind, and the rest. A short one is appended at once, so that a
  // new `undo` is allocated once.
  template <typename Kind>
  static void add_step(Kind kind, std::string_view rest, std::string& undo) {
    constexpr size_t kShortBytes = 256;
    if (rest.size() > kShortBytes) {
      const size_t begin = undo.size();
      undo += static_cast<char>(kind);
      base::append_long(undo, rest);
      return end_step(begin, undo);
    }
    char step[1 + kShortBytes + sizeof(uint32_t)];
    step[0] = static_cast<char>(kind);
    const size_t length = 1 + rest.copy(step + 1, rest.size());
    store_little_endian(step + length, static_cast<uint32_t>(length));
    const size_t begin = undo.size();
    base::append_long(undo, {step, length + sizeof(uint32_t)});
    step_added(begin, undo);
  }
  // A step that takes the row away which has these bytes.
  template <typename Kind>
  static void add_take_step(Kind kind, const Row& row, std::string_view bytes, std::string& undo) {
    if (!row_format::is_long(row))
      return add_step(kind, bytes.substr(0, 1 + row.name.size()), undo);
    const size_t begin = undo.size();
    undo += static_cast<char>(kind);
    append_row({.name = row.name}, RowTail::kNothing, undo);
    end_step(begin, undo);
  }

 private:
  // A long undo takes the place of the rows that go.
  static void step_added(size_t begin, const std::string& undo) {
    if (begin / base::kStretchBytes != undo.size() / base::kStretchBytes)
      base::release_freed_pages();
  }
};

}  // namespace kvorum::storage
