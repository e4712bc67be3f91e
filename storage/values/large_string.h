// A string value above kMaxInlineValueBytes: contiguous, growing geometrically, with the hash of
// its chunks kept up to date. Thread: as LargeValue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "storage/values/large_value.h"

namespace kvorum::storage {

// `bytes` take the place of `removed` bytes from `offset` on, and what follows them moves.
struct Replacement {
  uint64_t offset = 0;
  uint64_t removed = 0;
  std::string_view bytes = {};
};

// In ascending order, without overlaps. All offsets are those of the old text.
using Replacements = absl::InlinedVector<Replacement, 1>;

// The length of a text of `size` bytes after them. Nothing if one is outside it.
[[nodiscard]] std::optional<size_t> size_after(size_t size, std::span<const Replacement> all);
// REQUIRES: size_after() has a value.
[[nodiscard]] std::string replaced(std::string_view text, std::span<const Replacement> all);

// What readers have found out about a string's contents, to save time. It is never stored.
class StringIndex {
 public:
  virtual ~StringIndex() = default;
  // The string has become `text` by these.
  virtual void follow(std::string_view text, std::span<const Replacement> all) = 0;
};

class LargeString final : public LargeValue {
 public:
  using Reference = std::unique_ptr<LargeString, Release>;

  // Capacity is exactly what the bytes need.
  static Reference create(std::string_view bytes);

  // What splicing `bytes` into `old` gives: see splice().
  static Reference create_spliced(std::string_view old, size_t offset, std::string_view bytes,
                                  size_t length);

  [[nodiscard]] std::string_view view() const { return {data_, size_}; }

  [[nodiscard]] LargeValue::Reference clone() const override;
  [[nodiscard]] LargeValue::Reference relocate(Relocation& relocation) override;
  uint64_t relocate_parts(uint64_t cursor, Relocation& relocation) override;
  [[nodiscard]] uint64_t hash() const override { return hash_; }
  [[nodiscard]] uint64_t size() const override { return size_; }
  [[nodiscard]] size_t memory_bytes() const override;
  [[nodiscard]] uint64_t encoded_bytes() const override { return size_; }
  void visit_encoded(absl::FunctionRef<void(std::string_view)> visit) const override {
    visit(view());
  }

  // What takes a splice back: splice(offset, bytes, length) with these.
  struct Undo {
    size_t offset = 0;
    std::string bytes;
    size_t length = 0;
  };

  // Puts `bytes` at `offset` and makes the string `new_length` long; a gap is filled with zeros.
  // REQUIRES: !shared(), offset + bytes.size() <= new_length, `bytes` is not part of this string.
  void splice(size_t offset, std::string_view bytes, size_t new_length);
  [[nodiscard]] Undo undo_of_splice(size_t offset, size_t size, size_t new_length) const;
  // Moves each byte at most once. REQUIRES: !shared(), size_after() has a value, and the new bytes
  // are not part of this string.
  void replace(std::span<const Replacement> all);
  // What undo_replace() needs to take them back.
  [[nodiscard]] std::string undo_of_replace(std::span<const Replacement> all) const;
  void undo_replace(std::string_view undo);

  // Only the loop uses it, so it may be set while the string is shared. It goes to a clone, as that
  // is made to be changed.
  [[nodiscard]] std::shared_ptr<StringIndex>& index() const { return index_; }

 private:
  LargeString() = default;
  ~LargeString() override;
  void reserve(size_t capacity);
  [[nodiscard]] uint64_t hash_of_changed(std::span<const Replacement> all) const;
  void move_kept_bytes(std::span<const Replacement> all, size_t new_size);

  size_t size_ = 0;
  size_t capacity_ = 0;
  uint64_t hash_ = 0;
  char* data_ = nullptr;
  mutable std::shared_ptr<StringIndex> index_;
};

}  // namespace kvorum::storage
